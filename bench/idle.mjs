// Measures the CPU time and the wake-ups of idle machines: one alone, three servers, and a worker of these servers.
// `node bench/idle.mjs [--seconds 30] [--warmup 60] [--das PATH]` writes the figures to bench/results/idle.json.
// It needs root for a network namespace, and the programs of server machines.
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { chmod } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { withFolder } from './lib/cluster.mjs';
import { measuredEnv, run, start } from './lib/processes.mjs';
import { getResultPath, readOptions, writeReport } from './lib/report.mjs';

const { seconds, warmup, das } = readOptions({ seconds: 30, warmup: 60, das: join(import.meta.dirname, '../das') });
const addresses = { 'server-1': '192.0.2.1', 'server-2': '192.0.2.2', 'server-3': '192.0.2.3', worker: '192.0.2.4' };

/** Returns the name, the CPU time (ns) and the wake-ups of each thread of a process and its descendants, by the ID of the thread. */
function readThreads(pid) {
  const read = (path) => readFileSync(`/proc/${pid}/${path}`, 'utf8');
  try {
    const name = /das\.c?js|node\.js|nats-server|etcd|patroni\b|postgres/.exec(read('cmdline'))?.[0] ?? 'workers';
    return readdirSync(`/proc/${pid}/task`).flatMap((id) => {
      const ns = Number.parseInt(read(`task/${id}/schedstat`));
      const wakeUps = Number(/^voluntary_ctxt_switches:\s*(\d+)/m.exec(read(`task/${id}/status`))?.[1]);
      const children = read(`task/${id}/children`).split(' ').filter(Boolean);
      return [
        [id, { name: name.startsWith('das') ? 'supervisor' : name, ns, wakeUps }],
        ...children.flatMap(readThreads),
      ];
    });
  } catch {
    // The process has ended.
    return [];
  }
}

/** Returns the process ID of the Postgres of a server machine, if there is one. It is no descendant of the supervisor. */
function findDatabase(home) {
  const file = join(home, 'servers/postgres/data/postmaster.pid');
  return existsSync(file) ? [Number.parseInt(readFileSync(file, 'utf8'))] : [];
}

/** Returns the share of a core (%) and the wake-ups per second, for each program and in total. */
function compare(before, after) {
  const figures = {};
  for (const [id, { name, ns, wakeUps }] of after)
    for (const row of ['total', name]) {
      const sum = (figures[row] ??= { percent: 0, wakeUps: 0 });
      sum.percent += (ns - (before.get(id)?.ns ?? 0)) / seconds / 1e7;
      sum.wakeUps += (wakeUps - (before.get(id)?.wakeUps ?? 0)) / seconds;
    }
  return figures;
}

/** Starts the machines, and adds their supervisors to `machines`. */
async function startMachines(machines, cwd, signal) {
  const place = (name) => ({ cwd, signal, env: { ...measuredEnv, DAS_HOME: join(cwd, name), DAS_SLOTS: '2' } });
  const boot = async (name, ...args) => {
    const machine = start([das, ...args], place(name));
    machines.set(name, machine);
    let output = '';
    while (!output.includes('ready; press')) output += `${await machine.readLine()}\n`;
    return output;
  };
  await boot('alone', 'up');
  const first = await boot('server-1', 'up', '--bind', addresses['server-1'], '--replicas', '3');
  const invitations = [...first.matchAll(/echo (\S+) \| das join (\S+) -/g)];
  for (const [index, name] of ['worker', 'server-2', 'server-3'].entries()) {
    const [, invitation, url] = invitations[index];
    const role = name === 'worker' ? [] : ['--server'];
    await boot(name, 'join', url, invitation, '--name', name, '--bind', addresses[name], ...role);
  }
  while (!/standbys \S+, \S+/.test(await run([das, 'status'], place('server-1')).catch(String)))
    await pause(2_000, null, { signal });
}

async function measure(cwd, signal) {
  const machines = new Map();
  const readAll = () =>
    [...machines].map(
      ([name, { child }]) => new Map([child.pid, ...findDatabase(join(cwd, name))].flatMap(readThreads)),
    );
  // The account of Postgres must reach the homes.
  await chmod(cwd, 0o755);
  try {
    await startMachines(machines, cwd, signal);
    console.log(`the machines run in ${cwd}`);
    await pause(warmup * 1000, null, { signal });
    const before = readAll();
    await pause(seconds * 1000, null, { signal });
    const after = readAll();
    return Object.fromEntries([...machines.keys()].map((name, at) => [name, compare(before[at], after[at])]));
  } finally {
    await Promise.all([...machines.values()].map((machine) => machine.stop()));
  }
}

if (process.env.BENCH_IN_NAMESPACE === undefined) {
  const add = Object.values(addresses).map((address) => `ip address add ${address}/32 dev lo`);
  const script = ['ip link set lo up', ...add, 'BENCH_IN_NAMESPACE=1 exec "$@"'].join(' && ');
  process.exitCode =
    spawnSync('unshare', ['--net', 'sh', '-c', script, 'sh', ...process.argv], { stdio: 'inherit' }).status ?? 1;
} else {
  const figures = await withFolder(measure);
  for (const [machine, programs] of Object.entries(figures))
    for (const [program, { percent, wakeUps }] of Object.entries(programs))
      console.log(
        `${machine} ${program}: ${percent.toFixed(2)} % of a core, ${wakeUps.toFixed(0)} wake-ups per second`,
      );
  await writeReport(getResultPath('idle.json'), { seconds, warmup, figures });
}
