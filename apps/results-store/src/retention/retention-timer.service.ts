import { parsePolicy } from '@das/contracts';
import { type Cancel, type Clock, getErrorMessage } from '@das/kernel';
import { CLOCK, LOGGER, type Logger } from '@das/platform';
import { Inject, Injectable } from '@nestjs/common';
import { RESULT_STORE, type WithPolicies } from '../api/tokens.js';

/** Interval at which expired jobs are deleted (ms). */
const roundMs = 60_000;

/** Deletes ended jobs after their retention period, and abandoned uploads. */
@Injectable()
export class RetentionTimer {
  readonly #stop = new AbortController();
  #running: Promise<void> | undefined;
  #cancel: Cancel | undefined;

  constructor(
    @Inject(RESULT_STORE)
    private readonly store: WithPolicies & { deleteOld(keptMs: number, stop: AbortSignal): Promise<readonly string[]> },
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly log: Pick<Logger, 'info' | 'warn'>,
  ) {}

  start(): void {
    this.#cancel = this.clock.callEvery(roundMs, () => {
      this.#running ??= this.#deleteOld();
    });
  }

  /**
   * Stops deleting expired jobs. Resolves when the current transaction has ended. Expired jobs that are left are deleted after the next
   * start of the service.
   */
  async stop(): Promise<void> {
    this.#cancel?.();
    this.#stop.abort();
    await this.#running;
  }

  async #deleteOld(): Promise<void> {
    try {
      const keptMs = parsePolicy(await this.store.policies.read(), 'job-retention');
      const deleted = await this.store.deleteOld(keptMs, this.#stop.signal);
      if (deleted.length > 0) this.log.info({ jobs: deleted.length }, 'deleted old jobs');
    } catch (thrown) {
      this.log.warn({ err: getErrorMessage(thrown) }, 'old jobs could not be deleted; retrying in a minute');
    } finally {
      this.#running = undefined;
    }
  }
}
