import { jobEnded } from '@das/contracts';
import type { Cancel, Clock, JobId } from '@das/kernel';
import { type ServiceBus, listen } from '@das/messaging';

/** Time after the last request of a page until the subscription ends (ms). */
const lingerMs = 15_000;

/** Receives the ends of all jobs, but only while a page uses a cache that depends on them. */
export class JobEndWatch {
  #unsubscribe: Cancel | undefined;
  #cancelTimer: Cancel | undefined;

  /** `onEnd` gets no job if any job may have ended while this node did not listen. */
  constructor(
    private readonly bus: ServiceBus,
    private readonly clock: Clock,
    private readonly onEnd: (job?: JobId) => void,
  ) {}

  /** Call it before each use of the cache. */
  renew(): void {
    if (this.#unsubscribe === undefined) this.onEnd();
    this.#unsubscribe ??= listen(this.bus, jobEnded, ({ job }) => this.onEnd(job));
    this.#cancelTimer?.();
    this.#cancelTimer = this.clock.callAfter(lingerMs, () => this.stop());
  }

  stop(): void {
    this.#cancelTimer?.();
    this.#unsubscribe?.();
    this.#unsubscribe = undefined;
  }
}
