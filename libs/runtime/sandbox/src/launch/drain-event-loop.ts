/**
 * Resolves when all data that was readable at the time of the call has been read. In each round, the event loop polls for data, handles it,
 * and then runs the callbacks of `setImmediate`. Data that arrived after the poll of the current round is read in the next round. So two
 * calls of `setImmediate` are necessary.
 */
export function drainEventLoop(): Promise<void> {
  return new Promise((resolve) => {
    setImmediate(() => setImmediate(resolve));
  });
}
