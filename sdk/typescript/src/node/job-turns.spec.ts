import { NoClusterError, ProblemError } from '@das/api-client';
import type { JobOutcome, JobView, Problem } from '@das/contracts';
import type { Clock } from '@das/kernel';
import { yieldTurn } from '@das/platform/basics';
import { JobTurns, turnsMax } from './job-turns.js';

/** Each timer fires in the next turn of the event loop. */
const clock = { callAfter: (_: number, act: () => void) => (setImmediate(act), () => undefined) } as unknown as Clock;
const view = { state: 'succeeded' } as JobView;
const settle = async () => {
  for (let turn = 0; turn < 5; turn++) await yieldTurn();
};

/** Starts the waits of jobs that all outlast their first batch. */
async function startWaits(count: number, wantsResult: boolean, signal = new AbortController().signal) {
  const requests: PromiseWithResolvers<Partial<JobOutcome> | undefined>[] = [];
  const streams: PromiseWithResolvers<JobView>[] = [];
  const add = <T>(list: PromiseWithResolvers<T>[]) => list[list.push(Promise.withResolvers()) - 1]!.promise;
  const batches = {
    wait: async () => ({ state: 'running' }) as JobOutcome,
    waitForAll(jobs: readonly string[]) {
      const reply = add(requests) as Promise<JobOutcome | undefined>;
      return jobs.map(() => reply);
    },
  };
  const turns = new JobTurns(batches, clock);
  const follow = () => add(streams);
  const waits = Array.from({ length: count }, (_, n) => turns.wait(`j-${n}`, { follow, wantsResult, signal }));
  void Promise.allSettled(waits);
  await settle();
  return { requests, streams, waits };
}

it.each([true, false])('thousands of jobs need few streams and requests (wantsResult: %s)', async (wantsResult) => {
  const { requests, streams, waits } = await startWaits(5_000, wantsResult);
  expect(streams).toHaveLength(turnsMax);
  expect(requests.length).toBeLessThan(50);

  for (const { resolve } of requests) resolve({ state: 'succeeded', result: '1\n' });
  for (const { resolve } of streams) resolve(view);

  expect((await Promise.all(waits)).filter((end) => 'result' in end)).toHaveLength(5_000 - turnsMax);
  expect(streams).toHaveLength(turnsMax);
});

it.each([{ state: 'running' as const }, undefined])('after %p, a job takes a free turn, or waits on', async (reply) => {
  const { requests, streams } = await startWaits(turnsMax + 2, true);
  streams[0]!.resolve(view);
  await settle();
  requests[0]!.resolve(reply);
  await settle();

  expect(streams).toHaveLength(turnsMax + 1);
  expect(requests).toHaveLength(2);
});

it.each([
  ['an unknown job', () => Promise.resolve<object>({ problem: {} })],
  ['a refused request', () => Promise.reject(new ProblemError({ status: 403 } as Problem))],
])('%s gets its error without waiting for a turn', async (_, reply) => {
  const { requests, streams } = await startWaits(turnsMax + 1, true);
  requests[0]!.resolve(reply() as Promise<JobOutcome>);
  await settle();

  expect(streams).toHaveLength(turnsMax + 1);
});

it.each([
  ['a failed job', () => Promise.resolve({ state: 'failed' }), 'fulfilled'],
  ['a lost cluster', () => Promise.reject(new NoClusterError('no node responds')), 'rejected'],
])('%s needs no stream', async (_, reply, status) => {
  const { requests, streams, waits } = await startWaits(turnsMax + 1, true);
  requests[0]!.resolve(reply() as Promise<JobOutcome>);

  expect(await Promise.allSettled(waits.slice(-1))).toMatchObject([{ status }]);
  expect(streams).toHaveLength(turnsMax);
});

it('a job waits on in a batch while the store is unavailable', async () => {
  const { requests, streams } = await startWaits(turnsMax + 1, true);
  requests[0]!.reject(new ProblemError({ status: 503 } as Problem));
  await settle();

  expect(streams).toHaveLength(turnsMax);
  expect(requests).toHaveLength(2);
});

it('an aborted wait sends no further request', async () => {
  const stop = new AbortController();
  const { requests, waits } = await startWaits(turnsMax + 1, true, stop.signal);
  stop.abort(new Error('closed'));
  requests[0]!.resolve(undefined);
  await settle();

  await expect(waits.at(-1)).rejects.toThrow('closed');
  expect(requests).toHaveLength(1);
});
