import { parsePolicy } from '@das/contracts';
import { type Cancel, type Clock, getErrorMessage } from '@das/kernel';
import { CLOCK, LOGGER, type Logger } from '@das/platform';
import { Inject, Injectable, type OnApplicationShutdown, type OnModuleInit } from '@nestjs/common';
import { PoliciesRepository } from '../policies/policies.repository.js';
import { RetentionService } from './retention.service.js';

/** Interval at which expired jobs are deleted (ms). */
const roundMs = 60_000;

/** Deletes ended jobs after their retention period, and abandoned uploads. */
@Injectable()
export class RetentionTimerService implements OnModuleInit, OnApplicationShutdown {
  readonly #stop = new AbortController();
  #running: Promise<void> | undefined;
  #cancel: Cancel | undefined;

  constructor(
    private readonly retention: RetentionService,
    private readonly policies: PoliciesRepository,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly log: Pick<Logger, 'info' | 'warn'>,
  ) {}

  onModuleInit(): void {
    this.#cancel = this.clock.callEvery(roundMs, () => {
      this.#running ??= this.#deleteOld();
    });
  }

  /**
   * Stops deleting expired jobs. Resolves when the current transaction has ended. Expired jobs that are left are deleted after the next
   * start of the service.
   */
  async onApplicationShutdown(): Promise<void> {
    this.#cancel?.();
    this.#stop.abort();
    await this.#running;
  }

  async #deleteOld(): Promise<void> {
    try {
      const keptMs = parsePolicy(await this.policies.read(), 'job-retention');
      const from = this.clock.monotonic();
      const deleted = await this.retention.deleteOld(keptMs, this.#stop.signal);
      const durationMs = Math.round(this.clock.monotonic() - from);
      if (deleted.length > 0) this.log.info({ jobs: deleted.length, durationMs }, 'deleted old jobs');
    } catch (thrown) {
      this.log.warn({ err: getErrorMessage(thrown) }, 'old jobs could not be deleted; retrying in a minute');
    } finally {
      this.#running = undefined;
    }
  }
}
