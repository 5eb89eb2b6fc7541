// Finds processes that a test run started and did not stop. Works only on Linux. On other systems, it finds none.
import { readFileSync, readdirSync, readlinkSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';

const ticksPerSecond = 100;

const readText = (file) => {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return '';
  }
};

function readFolder(pid) {
  try {
    return readlinkSync(`/proc/${pid}/cwd`);
  } catch {
    return '';
  }
}

/**
 * Returns the time when the machine booted (ms since 1970). It is necessary because the kernel reports the start time of a process relative
 * to this time.
 */
const readBootMs = () => Number(/^btime (\d+)/m.exec(readText('/proc/stat'))?.[1] ?? 0) * 1000;

function describe(pid, boot) {
  const stat = readText(`/proc/${pid}/stat`);
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const command = readText(`/proc/${pid}/cmdline`).replaceAll('\0', ' ').trim();
  const startedAt = boot + (Number(fields[19]) * 1000) / ticksPerSecond;
  return { pid, command, state: fields[0], parent: Number(fields[1]), startedAt };
}

/** Matches the command line of a server, a node or a worker of this project. */
export const projectCommand =
  /^das: |(?:^|\/)(?:nats-server|postgres|pg_basebackup|patroni|etcd)(?:\s|:|$)|apps\/[a-z-]+\/dist\/|\/dist\/(?:das|node)\.js/;

/**
 * Returns the processes that remain after a run. They have the ID of the run in their environment.
 * Some processes clear their environment. Such a process counts if it meets all of these conditions: it is a server, a node or a worker; it
 * started during the run; it has lost its parent; it uses the temporary folder of the run. So processes of other clusters on this machine
 * do not count.
 */
function find({ run, temp, since }) {
  const boot = readBootMs();
  const pids = readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .map(Number);
  return pids.flatMap((pid) => {
    if (pid === process.pid) return [];
    const found = describe(pid, boot);
    if (found.command === '' || found.state === 'Z' || found.startedAt < since - 1_000) return [];
    const marked = readText(`/proc/${pid}/environ`).includes(`DAS_TEST_RUN=${run}`);
    const paths = [found.command, readFolder(pid)];
    const usesTemp = paths.some((path) => path.includes(temp));
    return marked || (found.parent === 1 && projectCommand.test(found.command) && usesTemp) ? [found] : [];
  });
}

/** Returns the remaining processes of a run. First waits up to `graceMs` for them to exit. */
export async function findLeftovers({ graceMs = 15_000, ...options }) {
  if (process.platform !== 'linux') return [];
  const until = Date.now() + graceMs;
  for (;;) {
    const found = find(options);
    if (found.length === 0 || Date.now() > until) return found;
    await pause(100);
  }
}
