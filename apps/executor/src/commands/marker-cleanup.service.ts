import { getJob, isJobEnded } from '@das/contracts';
import type { Cancel, Clock, JobId } from '@das/kernel';
import { CLOCK, LOGGER, type Logger } from '@das/platform';
import { StoreClient } from '@das/store-client';
import { Inject, Injectable, type OnModuleDestroy, type OnModuleInit } from '@nestjs/common';
import { StartMarkers } from './start-markers.js';

/** Interval at which old start markers of commands are deleted (ms). */
const cleanupEveryMs = 3_600_000;

/** Deletes the files with which this node marked commands, if they are old and the job has ended. */
@Injectable()
export class MarkerCleanupService implements OnModuleInit, OnModuleDestroy {
  #cancelTimer: Cancel | undefined;

  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly log: Logger,
    private readonly store: StoreClient,
    private readonly markers: StartMarkers,
  ) {}

  onModuleInit(): void {
    this.markers.open();
    this.#cancelTimer = this.clock.callEvery(cleanupEveryMs, () => void this.#deleteOld());
  }

  onModuleDestroy(): void {
    this.#cancelTimer?.();
  }

  async #deleteOld(): Promise<void> {
    try {
      await this.markers.deleteOld(this.clock.now(), (job) => this.#hasEnded(job));
    } catch (error) {
      this.log.warn({ err: error }, 'old start markers of commands could not be deleted; the next try is in an hour');
    }
  }

  /** Returns false while the store is unavailable, so that the marker stays. */
  async #hasEnded(job: JobId): Promise<boolean> {
    const reply = await this.store.tryAsk(getJob, { job });
    return reply !== undefined && (reply.body.job === undefined || isJobEnded(reply.body.job.state));
  }
}
