import {
  type JobChanges,
  type JobRecord,
  type JobView,
  type PartsPage,
  Fault,
  cancelJob,
  changeJob,
  changeableFields,
  checkStart,
  deleteJob,
  getOption,
  getOwner,
  isJobEnded,
  limits,
  listJobs,
  listParts,
  optionNeeds,
  stopGraceMs,
  createFieldFault,
  type RequestOf,
} from '@das/contracts';
import { formatDuration, type Clock, type JobId, type PartId } from '@das/kernel';
import { Inject, Injectable } from '@nestjs/common';
import { CLOCK } from '@das/platform';
import { takeFittingJson } from '@das/store-core';
import { StoreClient, type JobWithCounts, createUnknownJobFault } from '@das/store-client';
import { HeartbeatsService } from '../shared/heartbeats.service.js';
import { ApiSettings, apiLimits } from '../shared/config.js';
import { type JobEndSignal, JobSignalsService } from './job-signals.service.js';
import { itemsMax, listRunningItems } from './running-items.js';
import { toJobView } from './view.js';
import { WaitingReasonsService } from './waiting-reasons.service.js';
import type { Caller } from '../shared/caller.js';

const createFault = (field: string, reason: string, hint?: string): Fault => createFieldFault(field, reason, { hint });

/** @throws Fault REQUEST_INVALID if there is no change, or if one cannot take effect in this job. `now` is the current Unix time (ms). */
function checkChanges({ spec, createdAt, startAt = createdAt }: JobRecord, changes: JobChanges, now: number): void {
  const given = changeableFields.filter(({ path }) => getOption(changes, path) !== undefined);
  if (given.length === 0)
    throw new Fault('REQUEST_INVALID', 'the request changes no option', {
      expected: `at least one of ${changeableFields.map(({ path }) => path).join(', ')}`,
    });
  for (const { path, needs } of given) {
    if (needs !== undefined && !spec.functions.map)
      throw createFault(path, `this option applies only to ${optionNeeds[needs]}`);
  }
  checkStart(changes, now);
  const { rate, deadlineMs } = changes;
  if (rate && spec.command?.perItem === false)
    throw createFault(
      'rate',
      `one process of the command reads many items, so the nodes cannot delay single items`,
      `das cancel ${spec.job}; das retry ${spec.job} --rate ${rate} keeps the finished items, and starts a process for each other item`,
    );
  if (deadlineMs && startAt + deadlineMs <= now)
    throw createFault(
      'deadlineMs',
      `a deadline counts from the submission or the start time of the job, which was ${formatDuration(now - startAt)} ago`,
      `choose a longer time, or end the job with das cancel ${spec.job}`,
    );
}

/** Maximum time for which a cancellation waits for the end of its job (ms). Clients give up on a node after 20 s. */
const cancelWaitMs = 15_000;

/** Queries, changes, cancels and deletes existing jobs. */
@Injectable()
export class JobsService {
  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly store: StoreClient,
    private readonly reasons: WaitingReasonsService,
    private readonly heartbeats: HeartbeatsService,
    private readonly settings: ApiSettings,
    private readonly signals: JobSignalsService,
  ) {}

  /** @throws Fault JOB_NOT_FOUND. */
  async read(id: string): Promise<JobView> {
    const { record, counts, nodeStatistics } = await this.store.readJobOrPlaceholder(id, { withNodeStatistics: true });
    const { spec, state } = record;
    const known = isJobEnded(state) ? undefined : await this.heartbeats.readOrOmit({ job: spec.job, perJob: itemsMax });
    const running = listRunningItems(spec.job, known?.nodes ?? []);
    const view = toJobView(record, counts);
    const jaeger = this.settings.DAS_JAEGER_URL;
    return {
      ...view,
      ...(jaeger && view.traceId && { traceUrl: `${jaeger}/trace/${view.traceId}` }),
      ...this.reasons.findForRecord(record),
      ...(nodeStatistics && { nodeStatistics }),
      ...(running.length > 0 && { running }),
    };
  }

  /** Lists jobs, newest first. */
  async list(query: RequestOf<typeof listJobs>): Promise<{ jobs: JobView[]; next?: string }> {
    const { body } = await this.store.ask(listJobs, query);
    const jobs = body.jobs.map((record, i) => ({
      ...toJobView(record, body.counts?.[i]),
      ...this.reasons.findForRecord(record),
    }));
    return body.next === undefined ? { jobs } : { jobs, next: body.next };
  }

  /**
   * Changes options of a job. The request can be repeated.
   * @throws Fault JOB_ENDED; JOB_NOT_FOUND; the faults of {@link checkChanges}.
   */
  async change(id: string, changes: JobChanges): Promise<JobView> {
    const { record } = await this.store.readJob(id);
    const { job } = record.spec;
    if (!isJobEnded(record.state)) checkChanges(record, changes, this.clock.now());
    const { outcome, job: current } = (await this.store.ask(changeJob, { job, changes })).body;
    if (outcome === 'ended')
      throw new Fault('JOB_ENDED', `job ${job} has ended (${current.state}), so its options can no longer be changed`, {
        hint: `das retry ${job}${current.state === 'succeeded' ? ' --all' : ''} runs it again, and accepts other options`,
      });
    if (outcome === 'started')
      throw createFault(
        changes.startAt === undefined ? 'delayMs' : 'startAt',
        `job ${job} has no start time in the future, so its start cannot be moved`,
        `das job pause ${job} keeps further items from starting`,
      );
    return this.read(job);
  }

  /**
   * Cancels a job, and waits for a limited time until it has ended. Its running items get `graceMs` to end. The request can be
   * repeated, and can shorten this time.
   * @throws Fault JOB_ENDED if it succeeded or failed; JOB_NOT_FOUND.
   */
  async cancel(id: string, caller?: Caller, graceMs = stopGraceMs, isOrphaned = false): Promise<JobView> {
    const { spec } = (await this.store.readJobOrPlaceholder(id)).record;
    const { job } = spec;
    const who = caller === undefined || caller.user === getOwner(spec) ? 'its owner' : caller.user;
    // An operator who cancels the job of another user is always named.
    const hasLostClient = isOrphaned && who === 'its owner';
    const reason = hasLostClient ? 'cancelled because its client has ended' : `cancelled by ${who}`;
    const request = { job, reason, graceMs };
    const ended = this.signals.expect(job);
    try {
      const { body } = await this.store.ask(cancelJob, request);
      if (body.outcome === 'unknown') throw createUnknownJobFault(job);
      if (body.outcome === 'cancelled' || body.outcome === 'cancelling')
        caller?.audit({ action: 'job.cancel', object: job });
      if (body.outcome === 'cancelling') await ended.wait(cancelWaitMs);
    } finally {
      ended.close();
    }
    const view = await this.read(job);
    if (isJobEnded(view.state) && view.state !== 'cancelled')
      throw new Fault('JOB_ENDED', `job ${job} has ${view.state} and can no longer be cancelled`);
    return view;
  }

  /**
   * Deletes an ended job with its results and files.
   * @throws Fault JOB_UNFINISHED; JOB_IN_USE if a resubmission refers to the job; JOB_NOT_FOUND, also if the request is repeated.
   */
  async delete(id: string): Promise<{ deleted: JobId }> {
    const job = await this.store.resolve(id);
    const { outcome, retries = [] } = (await this.store.ask(deleteJob, { job })).body;
    if (outcome === 'deleted') return { deleted: job };
    if (outcome === 'unknown') throw createUnknownJobFault(job);
    if (outcome === 'unfinished')
      throw new Fault('JOB_UNFINISHED', `job ${job} has not ended, so it cannot be deleted`, {
        hint: `wait for its end, or run das cancel ${job} first`,
      });
    throw new Fault('JOB_IN_USE', `job ${job} cannot be deleted, because its retries use its items or results`, {
      hint: `delete them first: ${retries.map((retry) => `das job delete ${retry}`).join('; ')}`,
    });
  }

  /** Lists the parts of a job in order, with their attempts and the reasons why parts wait. */
  async readParts(id: string, query: { limit: number; after?: PartId | undefined }): Promise<PartsPage> {
    const job = await this.store.resolve(id);
    const { body } = await this.store.ask(listParts, { job, ...query });
    const all = body.parts.map((part) => ({ ...part, ...this.reasons.findForPart(job, part.state) }));
    // The store limits the size of its page, but the reasons make it larger.
    const parts = takeFittingJson(all, limits.pageBytesMax);
    const last = parts.at(-1)?.part;
    return (body.more || parts.length < all.length) && last !== undefined ? { parts, next: last } : { parts };
  }

  /**
   * Waits up to `ms` until the job has ended, and returns the job in its current state. The announcement of the end can be lost, so this
   * method also polls the store, first after `endPollMs`, and then less often.
   */
  async waitForEnd(job: JobId, signal: JobEndSignal, ms: number): Promise<JobWithCounts> {
    const { clock } = this;
    const until = clock.monotonic() + ms;
    for (let pauseMs: number = apiLimits.endPollMs; ; pauseMs = Math.min(2 * pauseMs, apiLimits.eventsPollMs)) {
      const left = until - clock.monotonic();
      await signal.wait(Math.min(Math.max(0, left), pauseMs));
      // Reset the signal, so that the next wait does not end immediately. Otherwise this loop would run without pauses if the end of the
      // job was announced, but the store does not confirm it.
      signal.forget();
      const known = await this.store.readJob(job);
      if (isJobEnded(known.record.state) || clock.monotonic() >= until) return known;
    }
  }

  /**
   * Waits like {@link waitForEnd}, but returns no counts. If the announcement says that the job succeeded, this method does not query the
   * store. This saves a quarter of the time of a very short job.
   */
  async waitForEndedRecord(record: JobRecord, signal: JobEndSignal, ms: number): Promise<JobRecord> {
    const first = Math.min(ms, apiLimits.endPollMs);
    await signal.wait(first);
    if (signal.state === 'succeeded') return { ...record, state: 'succeeded' };
    return (await this.waitForEnd(record.spec.job, signal, ms - first)).record;
  }
}
