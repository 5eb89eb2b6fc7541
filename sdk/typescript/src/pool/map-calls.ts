import { ItemError } from '../errors.js';
import { ReadAhead, toReadAheadOptions } from '../read-ahead.js';
import type { PoolMapOptions } from '../types.js';
import type { Caller } from './caller.js';

/** Yields the result of a call for each item. @throws ItemError; the error of `items`; the reason of the signal. */
export async function* mapCalls<Result>(
  caller: Caller,
  name: string,
  items: Iterable<unknown> | AsyncIterable<unknown>,
  { signal, ...options }: PoolMapOptions,
): AsyncGenerator<Result, void> {
  signal?.throwIfAborted();
  const stop = new AbortController();
  const window = new CallWindow<Result>(caller, name, options, stop.signal);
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
class CallWindow<Result> extends ReadAhead<unknown, Result> {
  /** The running calls. With one signal for all of them, each listener would have to search a long list when it is removed. */
  readonly #running = new Set<AbortController>();

  constructor(
    private readonly caller: Caller,
    private readonly name: string,
    options: PoolMapOptions,
    signal: AbortSignal,
  ) {
    super(toReadAheadOptions(options), signal);
    signal.addEventListener('abort', () => this.#running.forEach((call) => call.abort(signal.reason)));
  }

  protected override hasRoom(): boolean {
    return super.hasRoom() && this.#running.size < this.caller.callsMax;
  }

  protected override add(index: number, item: unknown): void {
    void this.#run(index, item);
  }

  async #run(index: number, item: unknown): Promise<void> {
    const entry = { index, item: undefined, line: '' };
    const stop = new AbortController();
    this.#running.add(stop);
    try {
      const value = (await this.caller.call(this.name, [item], stop.signal)) as Result;
      this.settle(entry, { status: 'fulfilled', index, value });
    } catch (thrown) {
      this.settle(entry, { status: 'rejected', index, reason: ItemError.fromThrown(index, thrown) });
    } finally {
      this.#running.delete(stop);
    }
  }
}
