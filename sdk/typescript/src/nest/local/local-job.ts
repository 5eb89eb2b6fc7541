import { Condition } from '@das/api-client';
import { type Failure, type JobEvent, type JobView, countTolerated, jobDefaults } from '@das/contracts';
import { type Clock, toIsoString } from '@das/kernel';
import { createJobError, toSettled } from '../../cluster-job.js';
import { isFinal } from '../../fail.js';
import type { CodeFacts } from '../../hints.js';
import { runAsRepeat } from '../../is-repeat.js';
import type { JobSource, TurnRequest } from '../../job-source.js';
import { isError } from '../../pool/error-values.js';
import { type EncodedValue, decodeValue } from '../../pool/values.js';
import { readPause } from '../../retry.js';
import type { PoolSubmitOptions, Settled, StartTime } from '../../types.js';
import type { LocalQuotas } from './local-quotas.js';
import { createProblem, describeFailure, localFields } from './local-replies.js';
import { LocalSchedule, type Schedule } from './local-schedule.js';

/** The work of a local job. A retry gets the same plan, with the outcomes that it keeps. */
export interface LocalPlan {
  /** The name of the call, such as `Rows.save`. */
  readonly call: string;
  readonly facts: CodeFacts;
  /** As in a cluster, only the repeats of items with effects are counted. */
  readonly hasEffects: boolean;
  readonly items: readonly EncodedValue[];
  /** Makes one call. Resolves with the result or the error of each item. Without `batchSize`, it gets one item. */
  readonly run: (items: readonly EncodedValue[]) => Promise<ReadonlyArray<EncodedValue | Error>>;
  readonly options: Pick<PoolSubmitOptions, 'name' | 'metadata' | 'tolerate' | 'batchSize'> & {
    readonly retries: number;
  };
  readonly schedule: Schedule;
  readonly retry?: { readonly of: string; readonly kept: readonly (Outcome | undefined)[] };
}

/** The result of an item, or its error. `isPause` is set if it has paused its quota. */
type Try = EncodedValue | { readonly thrown: unknown; readonly isPause: boolean };

type Outcome = { readonly read: () => unknown } | { readonly error: Failure };

const toOutcome = (result: Try, item: number): Outcome =>
  'thrown' in result ? { error: describeFailure(result.thrown, item) } : { read: () => decodeValue(result, 'result') };

/** A request for a pause that was not granted ends its item, whatever retries are left. */
const isLast = (thrown: unknown): boolean => isFinal(thrown) || readPause(thrown) !== undefined;

/** The job cannot import the class that creates it. */
interface LocalOwner {
  readonly clock: Clock;
  readonly quotas: LocalQuotas;
  findByKey(plan: LocalPlan, key: string | undefined, input: string): LocalJob | undefined;
  startJob(plan: LocalPlan, key: string | undefined, input: string): LocalJob;
}

/** A job that runs its items one after the other in this process, for a test. It repeats a failed item at once, unless that has paused its quota. */
export class LocalJob implements JobSource {
  readonly facts: CodeFacts;
  readonly #outcomes: Outcome[] = [];
  readonly #waiting = new Set<Condition>();
  readonly #createdAt: string;
  readonly #schedule: LocalSchedule;
  #repeated = 0;
  /** The retry that continues this job. */
  #next: LocalJob | undefined;
  #end: Pick<JobView, 'state' | 'finishedAt' | 'failure'> | undefined;

  constructor(
    private readonly owner: LocalOwner,
    readonly id: string,
    private readonly plan: LocalPlan,
  ) {
    this.facts = plan.facts;
    this.#createdAt = this.#formatNow();
    this.#schedule = new LocalSchedule(owner.quotas, owner.clock, plan.schedule);
  }

  get isCancelled(): boolean {
    return this.#end?.state === 'cancelled';
  }

  /** Runs the items until the job ends or is cancelled. Resolves with the ended job, and never fails. */
  async run(): Promise<JobView> {
    const { items, options } = this.plan;
    await this.#schedule.runJob(() => this.#runItems());
    const failures = this.#listFailures();
    const hasFailed = failures.length > countTolerated(options.tolerate ?? jobDefaults.tolerate, items.length);
    return this.#finish(hasFailed ? { state: 'failed', failure: failures[0] } : { state: 'succeeded' });
  }

  read(): Promise<JobView> {
    return Promise.resolve(this.#toView());
  }

  async follow(onEvent: (event: JobEvent) => void, signal: AbortSignal): Promise<JobView> {
    for await (const _ of this.#readOutcomes(signal)) {
      const { id: job, items } = this.#toView();
      const counts = { committed: items.committed, failed: items.failed, items: items.total };
      onEvent({ event: 'progress', job, at: this.owner.clock.now(), ...counts, sealed: true, running: 1 });
    }
    return this.#toView();
  }

  /** The provider prints directly, so there are no lines to follow. */
  followLog(): Promise<void> {
    return Promise.resolve();
  }

  /** See {@link followLog}. */
  async *readLog(): AsyncGenerator<never, void> {
    yield* [];
  }

  cancel(): Promise<JobView> {
    return Promise.resolve(this.#finish({ state: 'cancelled' }));
  }

  /** Nothing can pause a local job. */
  async resume(): Promise<JobView> {
    if (this.#end !== undefined) throw createProblem('JOB_ENDED', `job ${this.id} has ended`);
    return this.read();
  }

  async reschedule(start: StartTime): Promise<JobView> {
    if (this.#end !== undefined) throw createProblem('JOB_ENDED', `job ${this.id} has ended`);
    this.#schedule.move(start);
    return this.read();
  }

  /** As in a cluster, it continues the newest retry, and returns that retry if it runs or has finished all items. */
  async retry(key: string | undefined): Promise<JobSource> {
    const { id } = this;
    if (this.#end === undefined) throw createProblem('JOB_UNFINISHED', `job ${id} is running`);
    if (this.#isComplete()) throw createProblem('RETRY_NOTHING', `all items of job ${id} have succeeded`);
    const input = `retry of ${id}`;
    return this.owner.findByKey(this.plan, key, input) ?? this.#continue(key, input);
  }

  waitInTurn({ follow }: TurnRequest): Promise<JobView> {
    return follow();
  }

  async *readResults(_: unknown, signal: AbortSignal): AsyncGenerator<unknown, void> {
    for await (const outcome of this.#readOutcomes(signal)) {
      if (outcome.status === 'rejected') throw outcome.reason;
      yield outcome.value;
    }
  }

  async *readSettled(signal: AbortSignal): AsyncGenerator<Settled<unknown>, void> {
    yield* this.#readOutcomes(signal);
    const { state, failure } = this.#toView();
    if (state === 'failed' || state === 'cancelled') throw createJobError(this, state, failure);
  }

  readOutput(): never {
    throw new TypeError(`job ${this.id} runs no command, so it has no output`);
  }

  #continue(key: string | undefined, input: string): LocalJob {
    if (this.#next !== undefined) return this.#next.#continue(key, input);
    if (this.#end === undefined || this.#isComplete()) return this;
    const { id, plan } = this;
    const own = this.#outcomes.map((outcome) => ('read' in outcome ? outcome : undefined));
    const kept = plan.items.map((_, item) => own[item] ?? plan.retry?.kept[item]);
    const schedule = { ...plan.schedule, delayMs: undefined, startAt: this.#schedule.findFutureStart() };
    return (this.#next = this.owner.startJob({ ...plan, schedule, retry: { of: id, kept } }, key, input));
  }

  #isComplete(): boolean {
    return this.#end?.state === 'succeeded' && this.#listFailures().length === 0;
  }

  async #runItems(): Promise<void> {
    const { items, retry } = this.plan;
    while (this.#outcomes.length < items.length && this.#end === undefined) {
      const from = this.#outcomes.length;
      const kept = retry?.kept[from];
      const outcomes = kept ? [kept] : await this.#tryItems(from, this.#findCallEnd(from), 0, 0);
      if (this.#end === undefined) this.#outcomes.push(...outcomes);
      this.#notify();
    }
  }

  /** A batch ends before an item whose result a retry keeps. */
  #findCallEnd(from: number): number {
    const { items, options, retry } = this.plan;
    const end = Math.min(items.length, from + (options.batchSize ?? 1));
    let to = from + 1;
    while (to < end && retry?.kept[to] === undefined) to++;
    return to;
  }

  /** Runs the items in one call, and retries the failed ones. `failures` counts their earlier tries, and includes `pauses`. */
  async #tryItems(from: number, to: number, failures: number, pauses: number): Promise<Outcome[]> {
    const { retries } = this.plan.options;
    if (failures === 1 && this.plan.hasEffects) this.#repeated += to - from;
    const results = await this.#schedule.runCall(() => this.#call(from, to, failures, pauses));
    const isRetried = (result: Try | undefined): result is Extract<Try, { thrown: unknown }> =>
      result !== undefined &&
      'thrown' in result &&
      this.#end === undefined &&
      (result.isPause || (failures - pauses < retries && !isLast(result.thrown)));
    const outcomes: Outcome[] = [];
    while (outcomes.length < results.length) {
      const item = from + outcomes.length;
      const result = results[item - from]!;
      if (isRetried(result)) {
        const paused = pauses + Number(result.isPause);
        // Neighbours that have failed alike run as a batch again, except in their last retry.
        const isAlike = (next: Try | undefined): boolean => isRetried(next) && next.isPause === result.isPause;
        const staysWhole = failures + 1 === paused || failures + 1 - paused < retries;
        let end = item + 1;
        while (staysWhole && isAlike(results[end - from])) end++;
        outcomes.push(...(await this.#tryItems(item, end, failures + 1, paused)));
      } else outcomes.push(toOutcome(result, item));
    }
    return outcomes;
  }

  /** A pause must begin before the call frees its quota for other items. */
  #call(from: number, to: number, failures: number, pauses: number): Promise<Try[]> {
    const run = () => this.plan.run(this.plan.items.slice(from, to));
    const fail = (thrown: unknown): Try => ({ thrown, isPause: this.#schedule.pause(thrown, pauses) });
    return (failures > 0 || this.plan.retry ? runAsRepeat(run) : run()).then(
      (all) => all.map((one) => (isError(one) ? fail(one) : one)),
      (thrown: unknown) => Array<Try>(to - from).fill(fail(thrown)),
    );
  }

  async *#readOutcomes(signal: AbortSignal): AsyncGenerator<Settled<unknown>, void> {
    const changes = new Condition(signal);
    this.#waiting.add(changes);
    try {
      for (let item = 0; ; item++) {
        await changes.waitUntil(() => item < this.#outcomes.length || this.#end !== undefined);
        const outcome = this.#outcomes[item];
        if (outcome === undefined) return;
        yield toSettled('read' in outcome ? { item, value: outcome.read() } : { item, ...outcome }, item, this.facts);
      }
    } finally {
      this.#waiting.delete(changes);
    }
  }

  #finish(end: Pick<JobView, 'state' | 'failure'>): JobView {
    this.#end ??= { ...end, finishedAt: this.#formatNow() };
    this.#schedule.stop();
    this.#notify();
    return this.#toView();
  }

  #notify(): void {
    for (const changes of this.#waiting) changes.notify();
  }

  #listFailures(): Failure[] {
    return this.#outcomes.flatMap((outcome) => ('error' in outcome ? [outcome.error] : []));
  }

  #formatNow(): string {
    return toIsoString(this.owner.clock.now());
  }

  #toView(): JobView {
    const { call, items, options, retry } = this.plan;
    const failed = this.#listFailures().length;
    const repeats = this.#repeated;
    return {
      ...localFields,
      id: this.id as JobView['id'],
      name: options.name ?? call,
      context: { poolJob: { name: call } },
      ...(options.metadata && { metadata: JSON.parse(JSON.stringify(options.metadata)) as JobView['metadata'] }),
      ...(retry && { retryOf: retry.of as JobView['id'] }),
      items: { total: items.length, final: true, committed: this.#outcomes.length - failed, failed },
      ...(repeats > 0 && { repeated: { items: repeats, byCause: { retry: repeats }, isUpperBound: false } }),
      createdAt: this.#createdAt,
      ...this.#schedule.describe(),
      ...this.#end,
    };
  }
}
