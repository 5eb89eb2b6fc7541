import { Fault } from '@das/contracts';

/**
 * Maximum number of concurrent handlers of one subscription. Above this number, requests are rejected at once, and announcements are
 * dropped.
 */
const handlersMax = 8192;

/** Counts running handlers. Beyond the limit, further handlers are rejected instead of queued. */
export class RunningHandlers {
  readonly #running = new Set<Promise<unknown>>();

  constructor(private readonly limit: number = handlersMax) {}

  /**
   * Runs `work` and counts it as a running handler. If too many handlers are running, does not call `work` and rejects with Fault
   * SERVICE_UNAVAILABLE.
   */
  track<T>(work: () => Promise<T>): Promise<T> {
    if (this.#running.size >= this.limit) {
      return Promise.reject(
        new Fault('SERVICE_UNAVAILABLE', `too busy: ${this.limit} requests are being processed`, {
          hint: 'try again later',
        }),
      );
    }
    const running = work();
    this.#running.add(running);
    const removeRunning = (): void => void this.#running.delete(running);
    running.then(removeRunning, removeRunning);
    return running;
  }

  /** Resolves when no handler is running. */
  async waitForEnd(): Promise<void> {
    while (this.#running.size > 0) await Promise.allSettled(this.#running);
  }
}
