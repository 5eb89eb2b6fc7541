/* Random jobs with real workers, whose effects a server outside the cluster counts. */
import { api } from '@das/contracts';
import * as fc from 'fast-check';
import { type TestCluster, restoreCluster, script, sleepy, until, waitForEnd } from '../../support/harness.js';
import type { Rest } from '../../support/rest.js';
import type { Counter, Effects, Order } from './counter.js';
import { type ProgramName, listFailed, listReported, programs, toEffectJob } from './programs.js';

const optional = <T>(...values: T[]) => fc.constantFrom(undefined, ...values);

/** An item that does not simply return in its first `times` runs. */
const troubles = fc.record({
  item: fc.nat(29),
  times: fc.constantFrom(1, 1, 9),
  order: fc.constantFrom<Order>(
    { ms: 1_500 },
    { end: 'throw' },
    { end: 'crash' },
    { end: 'crash', ms: 100 },
    { end: 'hang' },
    { end: 'spin' },
  ),
});

/** `event` happens when the request number `at` arrives. */
export const drawScenarios = <Event extends string>(...events: Event[]) =>
  fc.record({
    program: fc.constantFrom(...(Object.keys(programs) as ProgramName[])),
    items: fc.constantFrom(4, 12, 30),
    ms: fc.constantFrom(0, 0, 20, 100),
    troubles: fc.array(troubles, { maxLength: 2 }),
    event: fc.constantFrom(...events),
    at: fc.nat(29),
    isShared: fc.boolean(),
    options: fc.record({
      retries: fc.constantFrom(0, 0, 1, 2),
      itemsPerSlot: optional(2, 6, 10),
      rate: optional('20/s', '200/s'),
      concurrency: optional(1, 3),
      timeoutMs: optional(1_000),
      placement: optional({ name: ['node-2'] }),
    }),
  });
type Event = 'none' | 'cancel' | 'drain' | 'stop' | 'stall' | 'kill' | 'restart';
export type Scenario = ReturnType<typeof drawScenarios<Event>> extends fc.Arbitrary<infer Drawn> ? Drawn : never;

function toOptions({ program, options, troubles: drawn, event, isShared }: Scenario) {
  const hangs = drawn.some(({ order }) => order.end === 'hang' || order.end === 'spin');
  return {
    ...options,
    retryDelayMs: 0,
    ...(hangs && { timeoutMs: 1_000 }),
    ...(['drain', 'stop', 'stall', 'kill'].includes(event) && { placement: undefined }),
    ...(program === 'command' ? { itemsPerSlot: undefined } : { shareWorkers: isShared }),
  };
}

/** Stalls the node until gossip has declared it dead, and the leader has missed its heartbeats. */
async function stall(rest: Rest, pid: number): Promise<void> {
  process.kill(pid, 'SIGSTOP');
  const isDead = async () => (await rest.nodes()).some(({ name, state }) => name === 'node-2' && state === 'dead');
  await until('node-2 is dead', isDead)
    .then(() => rest.submit(toProbe()))
    .then(({ id }) => waitForEnd(rest, id))
    .finally(() => process.kill(pid, 'SIGCONT'));
}

/** Only a leader that has dealt with the loss can end this job, because it has several parts. */
const toProbe = () => ({ code: script(sleepy(0.5)), input: { range: [0, 4] }, itemsPerPart: 1 });

async function cause(running: TestCluster, event: Event, job: Promise<{ id: string }>): Promise<void> {
  const node = running.cluster.getNode('node-2');
  if (event === 'cancel') await running.node(1).cancel((await job).id);
  if (event === 'drain') await running.node(1).call(api.drainNode, { node: 'node-2' });
  if (event === 'stall') await stall(running.node(1), node.pid);
  if (event === 'kill' || event === 'restart') await node.kill('SIGKILL');
  if (event === 'restart') await node.restart();
}

/** Retries the same job twice. No item with a result may run again. */
async function checkRetries(running: TestCluster, effects: Effects, job: string, failed: number[]): Promise<void> {
  const rest = running.node(1);
  for (let round = 0, open = failed; round < 2 && failed.length > 0; round += 1) {
    const countRuns = () => [...effects.runs].filter(([item]) => !open.includes(item)).map(([, runs]) => runs.length);
    const before = countRuns();
    const retry = await running.waitForEnd((await rest.call(api.retryJob, { job }, { upload: {} })).id);
    expect(countRuns()).toEqual(before);
    open = await listFailed(rest, retry);
  }
}

/** Runs a job on two nodes, and compares its effects with its retries and its status. */
export async function checkScenario(running: TestCluster, counter: Counter, scenario: Scenario): Promise<void> {
  const { program, items, ms, event, at } = scenario;
  const options = toOptions(scenario);
  const rest = running.node(1);
  let caused: Promise<void> | undefined;
  const effects = counter.open(async (item, run) => {
    const order = scenario.troubles.find((one) => one.item % items === item && run < one.times)?.order ?? { ms };
    if (effects.total !== (at % items) + 1) return order;
    if (event !== 'stop') return (caused = cause(running, event, submitted)).then(() => order);
    caused = running.cluster.getNode('node-2').kill('SIGTERM');
    // The item outlasts the time that a stop gives to work without effects.
    return { ...order, ms: 2_500 };
  });
  const submitted = rest.submit(toEffectJob(program, effects, items, options));
  try {
    const view = await running.waitForEnd((await submitted).id);
    const isLoss = event === 'kill' || event === 'restart';
    if (!isLoss) expect(effects.listAbove(options.retries + 1)).toEqual([]);
    const reported = await listReported(rest, view.id);
    expect(reported).toEqual(expect.arrayContaining(effects.listAbove(1)));
    expect(view.repeated?.items ?? 0).toBe(reported.length);
    // A leader that stops or stalls cannot tell its successor which of its last assignments have not begun.
    const isExact = !isLoss && event !== 'stop' && event !== 'stall';
    if (isExact) expect(view.repeated?.byCause.lost).toBeUndefined();
    if (isExact && options.retries === 0) expect(reported).toEqual([]);
    expect([...effects.runs].filter(([, runs]) => runs.slice(1).includes(false))).toEqual([]);
    if (view.state === 'cancelled') return;
    const failed = await listFailed(rest, view);
    const mayFail = options.timeoutMs !== undefined || scenario.troubles.some(({ order }) => order.end !== undefined);
    if (!mayFail) {
      expect(failed).toEqual([]);
      expect(effects.runs.size).toEqual(items);
    }
    await checkRetries(running, effects, view.id, failed);
  } finally {
    await caused;
    if (event === 'drain') await rest.call(api.resumeNode, { node: 'node-2' });
    await restoreCluster(running);
  }
}
