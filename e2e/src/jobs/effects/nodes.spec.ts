// @tier ci
import { api } from '@das/contracts';
import { Gate } from '../../support/gate.js';
import { clusterForTests, restoreCluster, until } from '../../support/harness.js';
import { type Effects, type Order, counterForTests } from './counter.js';
import { type ProgramName, listFailed, listReported, toEffectJob } from './programs.js';

const running = clusterForTests({ nodes: 2, slots: 5, detectors: 'real' });
const counter = counterForTests();
const onSecond = { placement: { name: ['node-2'] } };
const getSecond = () => running.cluster.getNode('node-2');
afterEach(async () => {
  await running.node(1).call(api.resumeNode, { node: 'node-1' });
  await restoreCluster(running);
});

type Kind = readonly [ProgramName, object];
const shared = { shareWorkers: true, itemsPerSlot: 10, itemsPerPart: undefined };

/** Starts a job for each kind on node-2, whose parts may later run anywhere. The first run of the item `held` waits for `release`. */
async function startJobs(kinds: readonly Kind[], items: number, held: number) {
  const rest = running.node(1);
  const { promise, resolve: release } = Promise.withResolvers<Order>();
  await rest.call(api.drainNode, { node: 'node-1' });
  await until('node-1 is drained', async () => (await rest.nodes()).some(({ drained }) => drained));
  const start = async ([program, options]: Kind) => {
    const effects = counter.open((item, run) => (item === held && run === 0 ? promise : {}));
    const { id } = await rest.submit(toEffectJob(program, effects, items, { itemsPerPart: items, ...options }));
    await until('the item waits', async () => effects.runs.has(held));
    return { id, effects };
  };
  const jobs = await Promise.all(kinds.map(start));
  await rest.call(api.resumeNode, { node: 'node-1' });
  return { jobs, release };
}

/** Waits for the end of each job, checks its results, and returns its repeats. */
const listRepeats = (jobs: ReadonlyArray<{ id: string; effects: Effects }>) =>
  Promise.all(
    jobs.map(async ({ id, effects }) => {
      expect(await listFailed(running.node(1), await running.waitForEnd(id))).toEqual([]);
      return { counted: effects.listAbove(1), reported: await listReported(running.node(1), id) };
    }),
  );
const never = { counted: [], reported: [] };

describe('a node that gets SIGTERM', () => {
  it('finishes its running items with effects, and leaves the others to the next node', async () => {
    const kinds: Kind[] = [
      ['javascript', {}],
      ['python', {}],
      ['command', {}],
    ];
    const { jobs, release } = await startJobs(kinds, 3, 1);
    const stopped = getSecond().kill('SIGTERM');
    const note = await until('the node waits', async () => getSecond().report?.stopNote);
    for (const { id } of jobs) expect(note).toContain(`item 2 of job ${id}`);
    // An item without effects would get 2 s.
    release({ ms: 2_500 });
    await stopped;
    expect(await listRepeats(jobs)).toEqual([never, never, never]);
    for (const { id } of jobs)
      expect((await running.node(1).parts(id)).at(-1)).toMatchObject({ from: 2, attempts: [{ node: 'node-1' }] });
  });

  it('starts only the jobs that these items wait for', async () => {
    const rest = running.node(1);
    const { jobs, release } = await startJobs([['javascript', shared]], 1, 0);
    const stopped = getSecond().kill('SIGTERM');
    await until('the node waits', async () => getSecond().report?.stopNote);
    const other = counter.open();
    const nested = counter.open();
    const origin = { client: 'test', sources: [], parent: { job: jobs[0]!.id, node: 'node-2' } };
    await rest.submit(toEffectJob('python', other, 1, onSecond));
    const { id } = await rest.submit(toEffectJob('python', nested, 3, { ...onSecond, origin }));
    expect(await listRepeats([{ id, effects: nested }])).toEqual([never]);
    release({});
    await stopped;
    expect(await listRepeats(jobs)).toEqual([never]);
    expect(other.total).toBe(0);
  });

  it('does not wait for an item that only waits for its rate', async () => {
    const rest = running.node(1);
    const effects = counter.open();
    const { id } = await rest.submit(toEffectJob('python', effects, 2, { ...onSecond, itemsPerPart: 2, rate: '1/h' }));
    await until('the second item waits', async () => (await rest.view(id)).running?.[0]?.item === 1);
    await getSecond().kill('SIGTERM');
    await until('the first item is stored', async () => (await rest.view(id)).items.committed === 1);
    expect(effects.total).toBe(1);
  });
});

it('keeps work with effects on a node that stalls, and moves the other work at once', async () => {
  const rest = running.node(1);
  const kinds: Kind[] = [
    ['javascript', {}],
    ['python', { itemsPerSlot: 2 }],
    ['command', {}],
  ];
  using gate = new Gate();
  await rest.call(api.drainNode, { node: 'node-1' });
  await until('node-1 is drained', async () => (await rest.nodes()).some(({ drained }) => drained));
  const harmless = await rest.submit({ ...gate.createJob(), input: { range: [0, 1] } });
  await until('it runs', async () => (await rest.liveParts(harmless.id, 'node-2')).length > 0);
  const { jobs, release } = await startJobs(kinds, 3, 1);
  const { pid } = getSecond();
  process.kill(pid, 'SIGSTOP');
  try {
    await until('it has moved', async () => (await rest.liveParts(harmless.id, 'node-1')).length > 0);
    for (const { id } of jobs) expect(await rest.liveParts(id, 'node-2')).toHaveLength(1);
    release({});
  } finally {
    process.kill(pid, 'SIGCONT');
  }
  expect(await listRepeats(jobs)).toEqual([never, never, never]);
});

it('repeats only the running items of a killed node', async () => {
  const rest = running.node(1);
  const kinds: Kind[] = [
    ['javascript', {}],
    ['javascript', { itemsPerSlot: 8 }],
    ['python', {}],
    ['coroutine', { itemsPerSlot: 8 }],
    ['command', {}],
  ];
  const { jobs } = await startJobs(kinds, 40, 20);
  await until('the others have run', async () => jobs[1]!.effects.total + jobs[3]!.effects.total === 80);
  const readMs = async (id: string) => (await rest.view(id)).running?.[0]?.ms ?? 0;
  await Promise.all(
    jobs.map(async ({ id }) => {
      const ms = await readMs(id);
      await until('they have finished long ago', async () => (await readMs(id)) > ms + 1_500);
    }),
  );
  await getSecond().kill('SIGKILL');
  const later = Array.from({ length: 20 }, (_, at) => 20 + at);
  expect(await listRepeats(jobs)).toEqual(kinds.map(() => ({ counted: [20], reported: later })));
});
