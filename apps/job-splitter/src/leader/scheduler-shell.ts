import {
  type Failure,
  type Operation,
  advanceJob,
  assignParts,
  expireJob,
  jobsWaiting,
  waitingJobsMax,
  loadParts,
  stopAttempts,
  savePlan,
} from '@das/contracts';
import { type Cancel, assertNever, getErrorMessage } from '@das/kernel';
import {
  type AssignerConfig,
  type MetricEvent,
  type SchedulerEffect,
  type SchedulerEvent,
  type SchedulerExtension,
  type SchedulerState,
  ReviewTimer,
  stepScheduler,
  createScheduler,
  toPermanentFailure,
  saveTimeoutMs,
  collectProgress,
  countWantedSlots,
  listWaiting,
  assignTimeoutMs,
} from '@das/scheduler';
import { createJobTraceparent, withSpan, type ServiceContext } from '@das/platform';
import type { MetricsService } from '../shared/metrics.service.js';
import { JobLoader } from './job-loader.js';

/** Maximum interval between two messages about waiting jobs (ms). */
const waitingMs = 5_000;

const counterNames = {
  attemptEnded: 'das_leader_attempts_ended_total',
  jobRead: 'das_leader_job_reads_total',
  rangeRead: 'das_leader_range_reads_total',
} as const satisfies Record<MetricEvent['kind'], string>;

type Of<K extends SchedulerEffect['kind']> = Extract<SchedulerEffect, { kind: K }>;

/**
 * The scheduler of one term. {@link stepScheduler} makes all decisions and returns effects, such as requests to the store. This class
 * performs the effects, and passes the replies back as events.
 */
export class SchedulerShell {
  readonly #state: SchedulerState;
  readonly #loader: JobLoader;
  #cancelPlan: Cancel = () => undefined;
  readonly #reviews: ReviewTimer;
  #waiting = { text: '', at: -Infinity };

  constructor(
    private readonly context: Pick<ServiceContext, 'node' | 'clock' | 'bus' | 'events' | 'log'> & {
      readonly metrics: MetricsService;
      readonly extension: SchedulerExtension | undefined;
    },
    readonly term: number,
    config: AssignerConfig,
    trustedUntil: number,
    private readonly onOver: (current: number) => void,
  ) {
    this.#reviews = new ReviewTimer(
      (ms, fire) => context.clock.callAfter(ms, fire),
      () => this.handle({ kind: 'tick' }),
    );
    this.#loader = new JobLoader(context.bus);
    this.#state = createScheduler(
      term,
      context.node,
      config,
      trustedUntil,
      context.clock.monotonic(),
      context.extension,
    );
  }

  publishProgress(): void {
    const { clock } = this.context;
    for (const event of collectProgress(this.#state.assigner, clock.now(), clock.monotonic())) this.#publish(event);
    this.#publishWaiting();
  }

  /** Publishes why jobs wait. Does nothing if the reasons have not changed and were published less than {@link waitingMs} ago. */
  #publishWaiting(): void {
    const { bus, clock } = this.context;
    const now = clock.monotonic();
    const known = listWaiting(this.#state.assigner, now, clock.now());
    const jobs = [...known, ...this.#loader.listSkipped()].slice(0, waitingJobsMax);
    const text = jobs.map(({ job, waiting }) => `${job} ${waiting.text}`).join('\n');
    if (text === this.#waiting.text && now - this.#waiting.at < waitingMs) return;
    this.#waiting = { text, at: now };
    bus.publish(jobsWaiting, { jobs, wantedSlots: countWantedSlots(this.#state.assigner, jobs) });
  }

  /** Processes one event and performs its effects. */
  handle(event: SchedulerEvent): void {
    try {
      this.#perform(stepScheduler(this.#state, event, this.context.clock.monotonic()));
    } catch (error) {
      this.context.log.error(
        { error: getErrorMessage(error) },
        'leader: an event failed; reloading the state from the store',
      );
      this.#perform(stepScheduler(this.#state, { kind: 'eventFailed' }, this.context.clock.monotonic()));
    }
  }

  #perform(effects: readonly SchedulerEffect[]): void {
    for (const { kind, cause } of this.#state.assigner.incidents.splice(0))
      this.context.metrics.count(counterNames[kind], 1, { cause });
    for (const effect of effects) this.#do(effect);
    this.#reviews.update(this.#state, this.context.clock.monotonic());
  }

  #do(effect: SchedulerEffect): void {
    switch (effect.kind) {
      case 'save':
        return void this.#save(effect);
      case 'send':
        return void this.#send(effect);
      case 'stop':
        return void this.#stop(effect);
      case 'advance':
        return void this.#advance(effect);
      case 'expire':
        // The store announces the outcome. If the request fails, the next poll repeats it.
        return void this.#ask(expireJob, { job: effect.job }, 'leader: an open job could not be expired', effect);
      case 'readJobs':
        return void this.#readJobs(effect);
      case 'wakeJobs':
        return void this.#wakeJobs();
      case 'readJob':
        return void this.#readJob(effect);
      case 'readParts':
        return void this.#readParts(effect);
      case 'readRange':
        return void this.#readRange(effect);
      case 'note':
        return this.#note(effect);
      case 'wait':
        return void this.context.clock.callAfter(effect.ms, () => this.handle({ kind: 'waited', epoch: effect.epoch }));
      case 'planAgain':
        return this.#planAgain();
      case 'termEnded':
        return this.onOver(effect.current);
      default:
        return assertNever(effect);
    }
  }

  #planAgain(): void {
    this.#cancelPlan();
    this.#cancelPlan = this.context.clock.callAfter(0, () => this.handle({ kind: 'tick' }));
  }

  async #save({ request }: Of<'save'>): Promise<void> {
    const { writeSeq } = request.leaderRef;
    const answer = await this.#ask(savePlan, request, 'leader: a plan could not be saved', {});
    this.handle({ kind: 'saved', writeSeq, ...answer });
  }

  async #send({ node, request }: Of<'send'>): Promise<void> {
    const { spec, assignments } = request;
    const traceparent = createJobTraceparent(spec.traceparent, spec.job, assignments);
    const options = { traceparent, attributes: { 'das.job': spec.job, 'das.node': node } };
    try {
      await withSpan('leader.assign', options, async () => {
        const sending = { node, timeoutMs: assignTimeoutMs, isBatched: assignments[0]?.place !== undefined };
        const { body } = await this.context.bus.request(assignParts, request, sending);
        this.handle({ kind: 'sent', node, attempts: assignments, reply: body });
      });
    } catch (error) {
      const about = { job: spec.job, to: node, error: getErrorMessage(error) };
      this.context.log.warn(about, 'leader: an assignment got no reply');
      const refusal = toPermanentFailure(error);
      if (refusal !== undefined)
        this.handle({ kind: 'sendRefused', node, attempts: assignments, reason: refusal.message });
    }
  }

  async #stop({ node, request }: Of<'stop'>): Promise<void> {
    try {
      await this.context.bus.request(stopAttempts, request, { node });
    } catch (error) {
      const about = { to: node, error: getErrorMessage(error) };
      this.context.log.warn(
        about,
        'leader: a request to stop attempts got no reply; it is repeated after the next heartbeats',
      );
    }
  }

  async #advance({ epoch, request }: Of<'advance'>): Promise<void> {
    const about = { job: request.job, to: request.to };
    const answer = await this.#ask(advanceJob, request, 'leader: a job could not be advanced', about);
    this.handle({ kind: 'advanceReplied', epoch, request, ...answer });
  }

  /**
   * Sends a request to the store. If the request can never succeed, returns the reason as `refusal`. If a retry may succeed, returns
   * neither `reply` nor `refusal`.
   */
  async #ask<Request, Reply>(
    operation: Operation<Request, Reply>,
    request: Request,
    message: string,
    about: object,
  ): Promise<{ reply: Reply | undefined; refusal?: Failure | undefined }> {
    try {
      return { reply: (await this.context.bus.request(operation, request, { timeoutMs: saveTimeoutMs })).body };
    } catch (error) {
      const refusal = toPermanentFailure(error);
      this.context.log.error({ ...about, error: getErrorMessage(error), canPass: refusal === undefined }, message);
      return { reply: undefined, refusal };
    }
  }

  async #readJobs({ epoch, after, isUrgent }: Of<'readJobs'>): Promise<void> {
    try {
      this.handle({ kind: 'jobsRead', epoch, ...(await this.#loader.readJobs(after, isUrgent)) });
    } catch (error) {
      this.context.log.warn({ error: getErrorMessage(error) }, 'leader: the jobs could not be read; retrying');
      this.handle({ kind: 'jobsRead', epoch, jobs: undefined });
    }
  }

  /** The polls report it if the store is unavailable. */
  async #wakeJobs(): Promise<void> {
    this.handle({ kind: 'jobsWoken', page: await this.#loader.wakeJobs().catch(() => undefined) });
  }

  async #readJob({ read }: Of<'readJob'>): Promise<void> {
    try {
      this.handle({ kind: 'jobRead', read, found: await this.#loader.readJob(read.job) });
    } catch (error) {
      this.#onReadFailed(read, error);
    }
  }

  async #readParts({ read }: Of<'readParts'>): Promise<void> {
    try {
      const [stored, bytesPerItem] = await Promise.all([
        read.wanted ? this.#loader.readParts(read.loaded) : undefined,
        this.#loader.readBytesPerItem(read.loaded.record),
      ]);
      this.handle({ kind: 'partsRead', read, parts: stored?.parts, fits: stored?.fits, bytesPerItem });
    } catch (error) {
      this.#onReadFailed(read, error);
    }
  }

  async #readRange({ read }: Of<'readRange'>): Promise<void> {
    const about = { job: read.request.job, part: read.part };
    const answer = await this.#ask(
      loadParts,
      read.request,
      'leader: a range could not be read; reloading its job',
      about,
    );
    this.handle({ kind: 'rangeRead', read, ...answer });
  }

  #onReadFailed(ask: Extract<SchedulerEvent, { kind: 'readFailed' }>['read'], error: unknown): void {
    this.context.log.warn(
      { error: getErrorMessage(error) },
      'leader: a job could not be read; retrying with the next poll',
    );
    this.handle({ kind: 'readFailed', read: ask, refusal: toPermanentFailure(error) });
  }

  #note({ job, message, annotations }: Of<'note'>): void {
    this.#publish({ event: 'note', job, at: this.context.clock.now(), message, annotations });
  }

  #publish(event: Parameters<ServiceContext['events']['append']>[0]): void {
    this.context.events.append(event).catch((error: unknown) => {
      this.context.log.debug({ error: getErrorMessage(error) }, 'leader: an event could not be stored');
    });
  }
}
