// @tier release
import { api } from '@das/contracts';
import { Gate, waitForHeldParts } from '../support/gate.js';
import { lines, needsCluster, testCluster, until } from '../support/harness.js';
import { expectCompleteResult } from './work.js';

needsCluster();

it('only five nodes connect to the database, and a job survives the loss of all of them', async () => {
  const env = { DAS_TLS: 'on', DAS_INITIAL_CONFIG: 'election-priority=node-1=1' };
  await using running = await testCluster({ nodes: 6, slots: 4, detectors: 'real', env });
  const rest = running.node(1);
  const members = await until('all members report their services', async () => {
    const { members: all } = await rest.call(api.listMembers, {});
    return all.filter(({ services }) => services.includes('job-splitter')).length === 6 && all;
  });
  const stores = members.filter(({ services }) => services.includes('results-store'));
  expect(stores.map(({ node }) => node).sort()).toEqual(['node-2', 'node-3', 'node-4', 'node-5', 'node-6']);
  const kill = (...numbers: number[]) =>
    Promise.all(numbers.map((number) => running.cluster.getNode(`node-${number}`).kill('SIGKILL')));

  await kill(3, 4, 5, 6);
  await until('the node without a store leads', async () => (await rest.leader()).leader === 'node-1');
  // Otherwise, the first parts could go to a killed node, and then find all slots held at the gate.
  await until('the killed nodes are dead', async () => {
    const { members: all } = await rest.call(api.listMembers, {});
    return all.filter(({ state }) => state === 'dead').length === 4;
  });
  // The leader reads the sizes of stored items, which the store refuses to a node that has not registered.
  using gate = new Gate();
  const work = {
    items: 200,
    submission: { ...gate.createJob(8), itemsPerPart: 4 },
    expected: lines(200, (n) => n * 2),
  };
  const { id } = await rest.upload(
    work.submission,
    lines(work.items, (n) => n),
  );
  await until('an item is committed', async () => (await rest.view(id)).items.committed > 0);
  await waitForHeldParts(rest, id, 'node-2', 8);
  await kill(2);
  gate.open();
  await running.cluster.getNode('node-3').restart();
  await running.waitForEnd(id, 1);
  await expectCompleteResult(rest, id, work);
});
