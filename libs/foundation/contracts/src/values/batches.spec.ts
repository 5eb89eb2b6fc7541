import { countRunningCalls, countStartableItems } from './batches.js';

it.each([
  [{ itemsPerSlot: 200 }, 200],
  [{ itemsPerSlot: 3, batchSize: 500 }, 3],
  [{ itemsPerSlot: 50, batchSize: 500 }, 4],
])('with %j, a worker runs %d calls at once', (options, calls) => {
  expect(countRunningCalls(options)).toBe(calls);
});

it('an incomplete batch starts only after the input has ended', () => {
  const job = { items: 29, cut: 10, spec: { options: { batchSize: 10 } } };
  expect(countStartableItems({ ...job, sealed: false })).toBe(10);
  expect(countStartableItems({ ...job, sealed: true })).toBe(19);
});
