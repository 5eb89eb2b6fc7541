import { ItemError } from '../errors.js';
import { type ItemRunner, ReadAhead, toReadAheadOptions } from '../read-ahead.js';
import type { PoolMapOptions } from '../types.js';
import type { Caller } from './caller.js';

/** Yields the result of a call for each item. @throws ItemError; the error of `items`; the reason of the signal. */
export async function* mapCalls<Result>(
  caller: Caller,
  name: string,
  items: Iterable<unknown> | AsyncIterable<unknown>,
  { signal, tenant, ...options }: PoolMapOptions,
): AsyncGenerator<Result, void> {
  if ('batchSize' in options && options.batchSize !== undefined)
    throw new TypeError(
      'the map of a pool has no option batchSize, because its calls share a job with all other calls of the pool. Use submit, or pass arrays as the items',
    );
  signal?.throwIfAborted();
  const stop = new AbortController();
  const runner = createCallRunner<Result>(caller, name, tenant, stop.signal);
  const window = new ReadAhead(toReadAheadOptions(options), stop.signal, runner);
  const abort = (): void => stop.abort(signal?.reason);
  signal?.addEventListener('abort', abort);
  const unwatch = caller.watchWorkers(() => window.changes.notify());
  void window.read(items);
  try {
    for (let next = await window.take(); next !== undefined; next = await window.take()) {
      if (next.status === 'rejected') throw next.reason;
      yield next.value;
    }
  } finally {
    signal?.removeEventListener('abort', abort);
    unwatch();
    stop.abort();
  }
}

/** Starts only as many calls as keep the workers busy. So the calls of other callers do not wait behind a long input. */
function createCallRunner<Result>(
  caller: Caller,
  name: string,
  tenant: string | undefined,
  signal: AbortSignal,
): ItemRunner<unknown, Result> {
  // With one signal for all running calls, each listener would have to search a long list when it is removed.
  const running = new Set<AbortController>();
  signal.addEventListener('abort', () => running.forEach((call) => call.abort(signal.reason)));
  return {
    hasRoom: () => running.size < caller.callsMax,
    async run(index, item) {
      const stop = new AbortController();
      running.add(stop);
      try {
        return {
          status: 'fulfilled',
          index,
          value: (await caller.call(name, [item], { signal: stop.signal, tenant })) as Result,
        };
      } catch (thrown) {
        return { status: 'rejected', index, reason: ItemError.fromThrown(index, thrown) };
      } finally {
        running.delete(stop);
      }
    },
  };
}
