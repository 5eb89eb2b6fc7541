import { isUtf8 } from 'node:buffer';
import {
  commandOutputStored,
  eventsAdded,
  findPlace,
  jobChanged,
  jobEnded,
  jobResult,
  limits,
  lockReleased,
  resultsStored,
  tokensChanged,
} from '@das/contracts';
import { type Clock, type JobId, assertNever } from '@das/kernel';
import type { PublishOptions, ServiceBus } from '@das/messaging';
import { BUS, CLOCK, hashToken } from '@das/platform';
import { type Announcement, listSplitAnnouncements } from '@das/store-core';
import { Inject, Injectable } from '@nestjs/common';
import { JobsRepository } from '../jobs/jobs.repository.js';

/** Minimum interval between two notifications per job while `split` stores blocks, in milliseconds. */
const wakeEveryMs = 100;
/** Maximum number of jobs whose notifications are delayed at the same time. Notifications about further jobs are sent immediately. */
const waitingMax = 10_000;

/**
 * Returns an object that contains the lines as text in the field `name`. Services that receive this field need not read the lines from the
 * store. Returns an empty object if the text is too long or is not UTF-8.
 */
function inline<Name extends string>(name: Name, lines: Uint8Array): Partial<Record<Name, string>> {
  if (lines.length > limits.inlineCharsMax || !isUtf8(lines)) return {};
  return { [name]: Buffer.from(lines).toString('utf8') } as Record<Name, string>;
}

/** Publishes the announcements that follow a transaction. `listAnnouncements` decides which ones. */
@Injectable()
export class AnnouncementsService {
  /**
   * Jobs for which a notification was sent in the last 100 ms. The value is true if a change since then needs another notification, which
   * is sent when the 100 ms are over.
   */
  readonly #recent = new Map<JobId, boolean>();

  constructor(
    @Inject(BUS) private readonly bus: ServiceBus,
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly jobs: JobsRepository,
  ) {}

  /**
   * Publishes the announcements in order. `raw` contains the bytes of the request.
   * @throws Fault STORE_UNAVAILABLE if an announcement depends on a job that cannot be read.
   */
  async announce(announcements: readonly Announcement[], raw: Uint8Array, isBatched = false): Promise<void> {
    for (const announcement of announcements) {
      if (announcement.kind !== 'splitRejected') this.#publish(announcement, raw, { isBatched });
      else {
        const { job } = await this.jobs.getJob({ job: announcement.attempt.job });
        await this.announce(listSplitAnnouncements(announcement.attempt, job?.generation), raw);
      }
    }
  }

  #publish(
    announcement: Exclude<Announcement, { kind: 'splitRejected' }>,
    raw: Uint8Array,
    options: PublishOptions,
  ): void {
    switch (announcement.kind) {
      case 'jobChanged': {
        const { body } = announcement;
        const added = body.added && { ...body.added, bytes: raw.length };
        const lines = (body.created ?? added) && raw.length > 0 && inline('lines', raw);
        const isBatched = body.created !== undefined && findPlace(body.created) !== undefined;
        return this.bus.publish(jobChanged, { ...body, ...(added && { added }), ...lines }, { isBatched });
      }
      case 'blockStored':
        return this.wakeSoon(announcement.body.job);
      case 'jobEnded': {
        const { result } = announcement.hasResult ? inline('result', raw) : {};
        if (result !== undefined) this.bus.publish(jobResult, { job: announcement.body.job, result }, options);
        return this.bus.publish(jobEnded, announcement.body, options);
      }
      case 'resultsStored': {
        const { body, rows } = announcement;
        const { lines } = rows ? inline('lines', raw) : {};
        return this.bus.publish(resultsStored, { ...body, ...(rows && lines && { output: { rows, lines } }) }, options);
      }
      case 'commandOutputStored':
        return this.bus.publish(commandOutputStored, announcement.body);
      case 'lockReleased':
        return this.bus.publish(lockReleased, { digest: hashToken(announcement.body.name) });
      case 'eventsAdded':
        return this.bus.publish(eventsAdded, announcement.body, options);
      case 'tokensChanged':
        return this.bus.publish(tokensChanged, {});
      default:
        return assertNever(announcement);
    }
  }

  /** Notifies the leader about a change, but at most once per `wakeEveryMs` for each job. A notification that is too early is delayed. */
  wakeSoon(job: JobId): void {
    if (this.#recent.has(job)) return void this.#recent.set(job, true);
    this.bus.publish(jobChanged, { job });
    if (this.#recent.size >= waitingMax) return;
    this.#recent.set(job, false);
    this.clock.callAfter(wakeEveryMs, () => {
      const again = this.#recent.get(job);
      this.#recent.delete(job);
      if (again) this.wakeSoon(job);
    });
  }
}
