// @tier release
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { runDasWith } from '../support/command-line.js';
import { expectCompleteResult, findRoles, parseNodeNumber, work } from '../faults/work.js';
import { Gate } from '../support/gate.js';
import { clusterForTests, until, waitForEnd } from '../support/harness.js';
import type { Rest } from '../support/rest.js';

/** More items wait for the gate than the cluster has slots, so every node gets some. */
const itemCount = 40;
const freeItemCount = 8;

const env = { HOME: createTestFolder() };
const running = clusterForTests({
  detectors: 'real',
  env: { ...env, DAS_INITIAL_CONFIG: 'election-preempt=off' },
});

/**
 * Runs a command as a workspace job, and calls `causeFault` while an item of `victim` waits for a gate. Then checks
 * the result and the files, and that a waiting item has started again.
 */
async function runWithFault(rest: Rest, victim: string, causeFault: () => unknown): Promise<void> {
  using gate = new Gate();
  const folder = createTestFolder();
  const marks = createTestFolder();
  const command = `if [ {} -ge ${freeItemCount} ]; then
  touch ${marks}/$DAS_NODE-{}-$$
  while [ -e ${gate.file} ]; do sleep 0.05; done
fi
echo $(({} * 2)) | tee {}.txt`;
  const flags = ['--range', `0:${itemCount}`, '--set', 'items-per-part=2', '--set', 'output-format=json', '--detach'];
  const id = (await runDasWith(running, folder, ['run', ...flags, '--command', command], { env })).stdout.trim();
  await until('an item is committed', async () => (await rest.view(id)).items.committed > 0);
  await until('an item waits', async () => readdirSync(marks).find((name) => name.startsWith(victim)));
  await causeFault();
  gate.open();

  expect((await waitForEnd(rest, id)).workspace).toBeDefined();
  const job = work(itemCount, 0);
  await expectCompleteResult(rest, id, job);
  const names = Array.from({ length: itemCount }, (_, item) => `${item}.txt`);
  expect(readdirSync(folder).sort()).toEqual([...names].sort());
  expect(names.map((name) => readFileSync(join(folder, name), 'utf8')).join('')).toBe(job.expected);
  expect(readdirSync(marks).length).toBeGreaterThan(itemCount - freeItemCount);
}

it('a paused node loses its part, and starts no item that another node has started', async () => {
  const rest = running.node(1);
  const victim = (await findRoles(rest)).others.find((node) => node !== 'node-1') ?? '';
  using gate = new Gate();
  using successorGate = new Gate();
  const folder = createTestFolder();
  const command = `echo {} $DAS_NODE >> log
if [ $DAS_NODE = ${victim} ]; then gate=${gate.file}; else gate=${successorGate.file}; fi
while [ $(({} % 5)) = 2 -a -e $gate ]; do sleep 0.05; done; echo $(({} * 2))`;
  const flags = ['--range', `0:${itemCount}`, '--set', 'items-per-part=5', '--set', 'output-format=json', '--detach'];
  const id = (await runDasWith(running, folder, ['run', ...flags, '--command', command], { env })).stdout.trim();
  const readLog = (): string => (existsSync(join(folder, 'log')) ? readFileSync(join(folder, 'log'), 'utf8') : '');
  const listStarts = (node = '.*'): number[] =>
    [...readLog().matchAll(new RegExp(`^(\\d+) ${node}$`, 'gm'))].map(([, item]) => Number(item));
  await until('an item waits', async () => listStarts(victim).some((item) => item % 5 === 2));
  // The group has all services of the node, but not its workers.
  const { pid } = running.cluster.getNode(victim);
  process.kill(-pid, 'SIGSTOP');
  try {
    successorGate.open();
    await waitForEnd(rest, id);
    // The workers of the node continue, and nothing but their stop files can stop them.
    gate.open();
    const ended = join(env.HOME, '.local/state/das/workspaces/ended');
    await until(
      'a worker finds its stop file',
      async () => spawnSync('grep', ['-rq', 'unstarted', ended]).status === 0,
    );
  } finally {
    process.kill(-pid, 'SIGCONT');
  }
  await findRoles(rest);
  await expectCompleteResult(rest, id, work(itemCount, 0));
  const repeated = listStarts().filter((item, at, all) => all.indexOf(item) !== at);
  const { stdout } = await runDasWith(running, folder, ['job', id], { env });
  const named = [...stdout.matchAll(/item (\d+) was interrupted/g)].map(([, item]) => Number(item) - 1);
  expect(repeated.length).toBeGreaterThan(0);
  expect(named).toEqual(expect.arrayContaining(repeated));
  expect(new Set(named.map((item) => Math.floor(item / 5))).size).toBe(named.length);
});

describe('a workspace job has each result once, and in order', () => {
  it('if the node of the leader is killed', async () => {
    const { leader, others } = await findRoles(running.node(1));
    await runWithFault(running.node(parseNodeNumber(others[0])), leader, () =>
      running.cluster.getNode(leader).kill('SIGKILL'),
    );
  });
});
