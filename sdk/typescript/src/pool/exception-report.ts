import { api } from '@das/contracts';
import { type Cancel, succeeds } from '@das/kernel';
import type { Connection } from '../connection.js';

/** Exceptions are collected for this time (ms), so that a pool whose calls all throw sends few further requests. */
const pauseMs = 1_000;
/** Maximum duration of a report (ms). The end of a session waits for the last one. */
const reportMsMax = 3_000;

/** Reports the number of calls that have thrown. The cluster stores an exception as a result, so it cannot count them itself. */
export class ExceptionReport {
  #thrown = 0;
  #reported = 0;
  #cancelPause: Cancel | undefined;

  constructor(
    private readonly connection: Connection,
    private readonly job: string,
  ) {}

  count(): void {
    this.#thrown += 1;
    this.#cancelPause ??= this.connection.clock.callAfter(pauseMs, () => void this.send());
  }

  /** Reports the number if it has changed. Never fails, because the next report contains the same exceptions. */
  async send(): Promise<void> {
    this.#cancelPause?.();
    this.#cancelPause = undefined;
    const { connection, job } = this;
    const rejected = this.#thrown;
    if (rejected === this.#reported) return;
    const late = new AbortController();
    const cancelTimeout = connection.clock.callAfter(reportMsMax, () => late.abort());
    if (await succeeds(connection.call(api.renewLease, { job, rejected }, { signal: late.signal })))
      this.#reported = rejected;
    cancelTimeout();
  }
}
