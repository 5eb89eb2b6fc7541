import { Fault } from '@das/contracts';
import type { Cancel, Clock } from '@das/kernel';
import { apiLimits } from '../shared/config.js';

/**
 * Limits the time in which the form parts `spec` and `code` must arrive. A node keeps them in memory and receives only a few archives at
 * the same time. So without a limit, slow clients could block all other archive uploads.
 */
export class TransferDeadline {
  readonly #cancelTotal: Cancel;
  #cancelIdle: Cancel;
  #hasEnded = false;

  /**
   * Calls `expire` once, when the first of these limits is reached: `codeMs` since the start, or `codeIdleMs` without a call of
   * {@link touch}.
   */
  constructor(
    private readonly clock: Clock,
    private readonly expire: (fault: Fault) => void,
  ) {
    this.#cancelTotal = this.#start(apiLimits.codeMs, 'were not complete after');
    this.#cancelIdle = this.#startIdle();
  }

  /** Restarts the idle timer. Call it when bytes of `spec` or `code` arrive. */
  touch(): void {
    if (this.#hasEnded) return;
    this.#cancelIdle();
    this.#cancelIdle = this.#startIdle();
  }

  /** Stops both timers. Can be called twice. */
  end(): void {
    this.#hasEnded = true;
    this.#cancelTotal();
    this.#cancelIdle();
  }

  #startIdle(): Cancel {
    return this.#start(apiLimits.codeIdleMs, 'stopped arriving for');
  }

  #start(ms: number, event: string): Cancel {
    return this.clock.callAfter(ms, () => {
      this.end();
      this.expire(
        new Fault('BODY_TIMEOUT', `the parts spec and code ${event} ${ms / 1_000} s`, {
          field: 'body',
          expected: 'the parts spec and code without pauses, then the part input, which may pause',
          hint: 'submit the job again',
        }),
      );
    });
  }
}
