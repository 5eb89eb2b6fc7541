import { Inject, Injectable, type OnApplicationBootstrap, type OnApplicationShutdown } from '@nestjs/common';
import {
  type JobRecord,
  type JobState,
  type PartState,
  type StoredRow,
  type Waiting,
  explainDelay,
  explainPause,
  isJobEnded,
  jobsWaiting,
} from '@das/contracts';
import type { Cancel, Clock, JobId } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { BUS, CLOCK } from '@das/platform';

/**
 * If the leader does not publish the reasons for waiting for this time (ms), the cluster is considered to have no leader. The leader
 * publishes them every 5 s.
 */
const silentMs = 12_000;

/** Keeps the newest reason for each waiting job, so that readers need not ask the leader. */
@Injectable()
export class WaitingReasonsService implements OnApplicationBootstrap, OnApplicationShutdown {
  #reasons: ReadonlyMap<JobId, Waiting> = new Map();
  #at: number;
  #cancel: Cancel = () => undefined;

  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(BUS) private readonly bus: ServiceBus,
  ) {
    this.#at = clock.monotonic();
  }

  async onApplicationBootstrap(): Promise<void> {
    this.#cancel = await this.bus.subscribe(jobsWaiting, ({ jobs }) => {
      this.#reasons = new Map(jobs.map(({ job, waiting }) => [job, waiting]));
      this.#at = this.clock.monotonic();
    });
  }

  onApplicationShutdown(): void {
    this.#cancel();
  }

  /** Returns an object with the field `waiting`, for the view of the job. The object is empty if the job has ended or does not wait. */
  find(job: JobId, state: JobState): { readonly waiting?: Waiting } {
    if (isJobEnded(state)) return {};
    if (state === 'submitted') return { waiting: { code: 'input', text: 'Its input is being uploaded.' } };
    if (this.clock.monotonic() - this.#at > silentMs)
      return { waiting: { code: 'leader', text: 'The cluster elects a leader.' } };
    const waiting = this.#reasons.get(job);
    return waiting === undefined ? {} : { waiting };
  }

  /** Like {@link find}, but the record decides whether the job is paused or delayed, because the leader learns that later. */
  findForRecord({ spec, state, startAt, startsInMs }: JobRecord): { readonly waiting?: Waiting } {
    const pause = spec.paused === true ? explainPause(spec.job, spec.isOrphaned) : undefined;
    return this.#findStored(spec.job, state, pause ?? (startsInMs === undefined ? undefined : explainDelay(startAt!)));
  }

  /** Like {@link findForRecord}, for a row that the store has read at the time `now`. */
  findForRow({ job, state, paused, startAt = 0 }: StoredRow, now: number): { readonly waiting?: Waiting } {
    const delay = startAt > now ? explainDelay(startAt) : undefined;
    return this.#findStored(job, state, paused === true ? explainPause(job) : delay);
  }

  #findStored(job: JobId, state: JobState, stored: Waiting | undefined): { readonly waiting?: Waiting } {
    if (stored !== undefined && !isJobEnded(state)) return { waiting: stored };
    const found = this.find(job, state);
    return found.waiting?.code === 'paused' || found.waiting?.code === 'delay' ? {} : found;
  }

  /** Returns why a part waits, like {@link find} for a job. Only pending parts wait. */
  findForPart(job: JobId, state: PartState): { readonly waiting?: Waiting } {
    if (state !== 'pending') return {};
    const { waiting } = this.find(job, 'running');
    // The text of the reason names the next item of the job. This item can belong to another part, so return a text without an item.
    if (waiting?.code === 'retry') return { waiting: { code: 'retry', text: 'It is tried again after a pause.' } };
    return waiting === undefined ? {} : { waiting };
  }
}
