import { getJob, isJobEnded } from '@das/contracts';
import type { Cancel, Clock, JobId } from '@das/kernel';
import { CLOCK, LOGGER, type Logger } from '@das/platform';
import { StoreClient } from '@das/store-client';
import { Inject, Injectable, type OnModuleDestroy, type OnModuleInit } from '@nestjs/common';
import { CommandClaims } from './command-claims.js';

/** Interval at which old claims of commands are deleted (ms). */
const cleanupEveryMs = 3_600_000;

/** Deletes the files with which this node claimed commands, if they are old and the job has ended. */
@Injectable()
export class ClaimCleanupService implements OnModuleInit, OnModuleDestroy {
  #cancelTimer: Cancel | undefined;

  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly log: Logger,
    private readonly store: StoreClient,
    private readonly claims: CommandClaims,
  ) {}

  onModuleInit(): void {
    this.claims.open();
    this.#cancelTimer = this.clock.callEvery(cleanupEveryMs, () => void this.#deleteOld());
  }

  onModuleDestroy(): void {
    this.#cancelTimer?.();
  }

  async #deleteOld(): Promise<void> {
    try {
      await this.claims.deleteOld(this.clock.now(), (job) => this.#hasEnded(job));
    } catch (error) {
      this.log.warn({ err: error }, 'old claims of commands could not be deleted; the next try is in an hour');
    }
  }

  /** Returns false while the store is unavailable, so that the claim stays. */
  async #hasEnded(job: JobId): Promise<boolean> {
    const reply = await this.store.tryAsk(getJob, { job });
    return reply !== undefined && (reply.body.job === undefined || isJobEnded(reply.body.job.state));
  }
}
