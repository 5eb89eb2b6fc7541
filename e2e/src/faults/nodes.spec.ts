// @tier ci
import { createTestFolder } from '@das/testing/folder';
import { Gate, waitForHeldParts } from '../support/gate.js';
import { clusterForTests, lines, restoreCluster, until, writeFiles } from '../support/harness.js';
import { startPipedRun } from '../support/piped-run.js';
import { expectCompleteResult, findRoles, parseNodeNumber, runWithFault, runWithKilledNode, work } from './work.js';

const running = clusterForTests({ detectors: 'real', env: { DAS_INITIAL_CONFIG: 'election-preempt=off' } });
beforeEach(() => restoreCluster(running));

// The gate opens while the server is down, so that parts end during the outage.
describe('a job whose servers are restarted', () => {
  it.each(['postgres', 'nats'] as const)('survives a restart of %s', (server) =>
    runWithFault(running.node(2), async (gate) => {
      await running.cluster[server]!.kill();
      gate.open();
      await running.cluster[server]!.restart();
    }),
  );
});

it('a job loses no result if a node is killed that only works on it', async () => {
  const { others } = await findRoles(running.node(1));
  await runWithKilledNode(running, ...others);
});

it('das run prints all results in order, although the leader and its contact node are killed', async () => {
  using gate = new Gate();
  const folder = createTestFolder();
  const job = work(80, 0);
  const freeItems = 16;
  await writeFiles(folder, { 'job.py': gate.createJob(freeItems).code.text });
  const { leader, term, others } = await findRoles(running.node(1));
  const contact = others[0];
  const survivor = running.node(parseNodeNumber(others[1]));
  const words = ['job.py', '--format', 'ndjson', '--set', 'items-per-part=4'];
  const { child, ended } = startPipedRun(running, folder, words, parseNodeNumber(contact));
  child.stdin.end(lines(job.items, (item) => item));
  const { id } = await until('an item is committed', async () => {
    const view = await survivor.view('last');
    return view.state === 'running' && view.items.committed > 0 && view;
  });
  for (const node of [leader, contact]) await waitForHeldParts(survivor, id, node, freeItems);

  await Promise.all([leader, contact].map((node) => running.cluster.getNode(node).kill('SIGKILL')));
  gate.open();
  expect(await ended).toMatchObject({ code: 0, stdout: job.expected });
  await expectCompleteResult(survivor, id, job);
  expect((await findRoles(survivor)).term).toBeGreaterThan(term);
});
