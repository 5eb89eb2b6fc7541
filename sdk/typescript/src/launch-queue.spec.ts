import { flushPromises } from '@das/testing';
import { LaunchQueue } from './launch-queue.js';

it('runs 128 launches at once, the others in their order, and none that was aborted while it waited', async () => {
  const queue = new LaunchQueue();
  const started: number[] = [];
  const launches = Array.from({ length: 132 }, (_, index) => {
    const stop = new AbortController();
    const end = Promise.withResolvers<void>();
    const launch = () => (started.push(index), end.promise);
    return { stop, end, outcome: queue.run(launch, stop.signal).catch((thrown: unknown) => thrown) };
  });
  expect(started).toHaveLength(128);
  launches.at(128)!.stop.abort('enough');
  expect(await launches.at(128)!.outcome).toBe('enough');
  launches.at(0)!.end.resolve();
  launches.at(1)!.end.reject(new Error('refused'));
  await flushPromises();
  expect(started.slice(128)).toEqual([129, 130]);
});
