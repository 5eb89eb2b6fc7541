import { flushPromises } from '@das/testing';
import { LaunchQueue } from './launch-queue.js';

it('runs 32 launches at once, the others in their order, and none that was aborted while it waited', async () => {
  const queue = new LaunchQueue();
  const started: number[] = [];
  const launches = Array.from({ length: 36 }, (_, index) => {
    const stop = new AbortController();
    const end = Promise.withResolvers<void>();
    const launch = () => (started.push(index), end.promise);
    return { stop, end, outcome: queue.run(launch, stop.signal).catch((thrown: unknown) => thrown) };
  });
  expect(started).toHaveLength(32);
  launches.at(32)!.stop.abort('enough');
  expect(await launches.at(32)!.outcome).toBe('enough');
  launches.at(0)!.end.resolve();
  launches.at(1)!.end.reject(new Error('refused'));
  await flushPromises();
  expect(started.slice(32)).toEqual([33, 34]);
});
