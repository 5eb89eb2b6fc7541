// @tier ci
import { api } from '@das/contracts';
import { clusterForTests, script, until } from '../../support/harness.js';
import { type Order, counterForTests } from './counter.js';

const running = clusterForTests({ nodes: 1, slots: 1, split: false, sandbox: true });
const counter = counterForTests();
const code = script('from urllib.request import urlopen\ndef map(url):\n    urlopen(url).read()\n    return url\n');
const heldJobs = 8;

/** Starts jobs that share the only slot. The first run of each waits for its gate. */
async function startHeldJobs() {
  const gates = Array.from({ length: heldJobs }, () => Promise.withResolvers<Order>());
  const effects = counter.open((item, run) => (run === 0 && gates[item]?.promise) || {});
  const submit = async (item: number): Promise<string> => {
    const input = { items: [`${effects.url}/${item}/0`] };
    const options = { network: true, shareWorkers: true, itemsPerSlot: 50, retries: 0 };
    return (await running.node(1).submit({ code, input, ...options })).id;
  };
  const ids = await Promise.all(gates.map((_, item) => submit(item)));
  await until('all items wait', async () => effects.total === heldJobs);
  return {
    ids,
    effects,
    submit,
    release: (from = 0, to = heldJobs) => gates.slice(from, to).map((gate) => gate.resolve({})),
  };
}

const listEnds = (ids: readonly string[]) =>
  Promise.all(
    ids.map(async (id) => {
      const { state, repeated } = await running.waitForEnd(id);
      return { state, repeats: repeated?.items ?? 0 };
    }),
  );
const succeeded = (jobs: number, repeats: number) =>
  Array.from({ length: jobs }, () => ({ state: 'succeeded', repeats }));

it('lets the items in the places of a drained node finish, and fills no free place', async () => {
  const { ids, effects, submit, release } = await startHeldJobs();
  await running.node(1).call(api.drainNode, { node: 'node-1' });
  const late = await submit(heldJobs);
  release();
  expect(await listEnds(ids)).toEqual(succeeded(heldJobs, 0));
  expect(effects.total).toBe(heldJobs);
  await running.node(1).call(api.resumeNode, { node: 'node-1' });
  expect(await listEnds([late])).toEqual(succeeded(1, 0));
  expect(effects.listAbove(1)).toEqual([]);
});

it('repeats only the unfinished items in the places of a node that is stopped at once, and reports them', async () => {
  const { ids, effects, release } = await startHeldJobs();
  release(0, 5);
  await listEnds(ids.slice(0, 5));
  await running.cluster.getNode('node-1').restart();
  expect(await listEnds(ids)).toEqual([...succeeded(5, 0), ...succeeded(3, 1)]);
  expect({ repeated: effects.listAbove(1), total: effects.total }).toEqual({
    repeated: [5, 6, 7],
    total: heldJobs + 3,
  });
});
