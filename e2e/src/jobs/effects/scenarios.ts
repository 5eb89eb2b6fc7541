/* Random jobs with real workers, whose effects a server outside the cluster counts. */
import { api } from '@das/contracts';
import * as fc from 'fast-check';
import { type TestCluster, restoreCluster } from '../../support/harness.js';
import type { Counter, Order } from './counter.js';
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
type Event = 'none' | 'cancel' | 'drain' | 'kill' | 'restart';
export type Scenario = ReturnType<typeof drawScenarios<Event>> extends fc.Arbitrary<infer Drawn> ? Drawn : never;

function toOptions({ program, options, troubles: drawn, event, isShared }: Scenario) {
  const hangs = drawn.some(({ order }) => order.end === 'hang' || order.end === 'spin');
  return {
    ...options,
    retryDelayMs: 0,
    ...(hangs && { timeoutMs: 1_000 }),
    ...((event === 'drain' || event === 'kill') && { placement: undefined }),
    ...(program === 'command' ? { itemsPerSlot: undefined } : { shareWorkers: isShared }),
  };
}

async function cause(running: TestCluster, event: Event, job: Promise<{ id: string }>): Promise<void> {
  const node = running.cluster.getNode('node-2');
  if (event === 'cancel') await running.node(1).cancel((await job).id);
  if (event === 'drain') await running.node(1).call(api.drainNode, { node: 'node-2' });
  if (event === 'kill' || event === 'restart') await node.kill('SIGKILL');
  if (event === 'restart') await node.restart();
}

/** Runs a job on two nodes, and compares its effects with its retries and its status. */
export async function checkScenario(running: TestCluster, counter: Counter, scenario: Scenario): Promise<void> {
  const { program, items, ms, event, at } = scenario;
  const options = toOptions(scenario);
  const rest = running.node(1);
  let caused: Promise<void> | undefined;
  const effects = counter.open(async (item, run) => {
    if (effects.total === (at % items) + 1) await (caused = cause(running, event, submitted));
    return scenario.troubles.find((one) => one.item % items === item && run < one.times)?.order ?? { ms };
  });
  const submitted = rest.submit(toEffectJob(program, effects, items, options));
  try {
    const view = await running.waitForEnd((await submitted).id);
    const isLoss = event === 'kill' || event === 'restart';
    if (!isLoss) expect(effects.listAbove(options.retries + 1)).toEqual([]);
    const reported = await listReported(rest, view.id);
    expect(reported).toEqual(expect.arrayContaining(effects.listAbove(1)));
    expect(view.repeated?.items ?? 0).toBe(reported.length);
    if (!isLoss) expect(view.repeated?.byCause.lost).toBeUndefined();
    if (!isLoss && options.retries === 0) expect(reported).toEqual([]);
    expect([...effects.runs].filter(([, runs]) => runs.slice(1).includes(false))).toEqual([]);
    if (view.state === 'cancelled') return;
    const failed = await listFailed(rest, view);
    const mayFail = options.timeoutMs !== undefined || scenario.troubles.some(({ order }) => order.end !== undefined);
    if (!mayFail) {
      expect(failed).toEqual([]);
      expect(effects.runs.size).toEqual(items);
    }
  } finally {
    await caused;
    if (event === 'drain') await rest.call(api.resumeNode, { node: 'node-2' });
    await restoreCluster(running);
  }
}
