import { type Assignment, type JobSpec, countUsedRetries, isSandboxed } from '@das/contracts';
import { type SecretMask, type Slot, type WorkerSetup, noMask } from '@das/environments';
import { type Commit, withNeighbourHint } from '@das/executor-core';
import { drainEventLoop } from '@das/sandbox';
import { StoppedError, throwIfStopped } from '@das/store-client';
import type { EffectiveLimits, LogListener, PooledWorker, ScriptFailure } from '@das/workers';
import { findWorkerKey } from '../../environments/worker-key.js';
import type { LogLines } from '../../output/log-lines.js';
import type { FinishedAttempt } from '../../output/pending-commit.js';
import type { AttemptServices } from '../attempt-services.js';
import type { OpenAttempt } from '../open-attempt.js';
import { findRefusal, toAbortedCommit, toErrorCommit, toRunCommit } from '../parts/part-commits.js';
import type { RunState } from '../parts/part-context.js';
import { PartInput } from '../parts/part-input.js';
import type { PartResults } from '../parts/part-results.js';
import { toPlacedWork } from '../parts/work.js';
import type { AttemptProgress } from '../progress-meter.js';
import type { WorkingAttempt } from '../running-items.js';
import type { FailedImport } from '../script-loader.js';
import { EarlyFinish } from '../stopping/early-finish.js';
import { checkJobLimits } from '../stopping/job-limits.js';
import { WorkerStopper } from '../stopping/worker-stopper.js';
import { isExceeded } from '../worker-rules.js';
import type { PlacedResult } from './place-request.js';
import type { Request, SharedWorker } from './shared-worker.js';

const noSetup: WorkerSetup = { binding: {}, script: {}, mask: noMask };

/** Returns whether an attempt shares its worker. A command has its own processes, and a try beyond the retries needs a new worker. */
export const takesPlace = (spec: JobSpec, { place, from, to, ...part }: Assignment): boolean =>
  place !== undefined &&
  to - from === 1 &&
  isSandboxed(spec) &&
  !spec.command &&
  countUsedRetries(part) <= spec.options.retries;

/** One run of a single item, in a worker that also runs the items of other jobs. It never stops that worker itself. */
export class PlacedAttempt implements OpenAttempt, RunState {
  readonly environment = {};
  readonly log = undefined;
  readonly bounds: EffectiveLimits;
  readonly stopper: WorkerStopper;
  readonly early: EarlyFinish;
  readonly #stop = new AbortController();
  readonly #input: PartInput;
  readonly #results: PartResults;
  #request: Request | undefined;
  /** The worker that has taken the item. */
  #seat: SharedWorker | undefined;
  #hasEnded = false;
  #isAborted = false;
  #damage: ReturnType<Request['readDamage']>;
  #lines: LogLines | undefined;
  #logged: Promise<void> | undefined;
  #onCut: (() => void) | undefined;

  constructor(
    private readonly services: AttemptServices,
    readonly spec: JobSpec,
    readonly assignment: Assignment,
  ) {
    const { clock, shared, results } = services;
    this.bounds = shared.getBounds(spec);
    this.stopper = new WorkerStopper(clock, undefined, undefined, () => false);
    this.early = new EarlyFinish(clock);
    const input = (this.#input = new PartInput(services, spec, assignment));
    const mayHaveEffects = (): boolean => shared.permitsEffects(spec) || this.#results.context.locks.isUsed;
    const task = { spec, assignment, signal: this.#stop.signal, input, command: undefined, mayHaveEffects };
    this.#results = results.create(task, this, {});
  }

  get setup(): WorkerSetup {
    return this.#seat?.setup ?? noSetup;
  }

  get worker(): PooledWorker | undefined {
    return this.#seat?.pooled;
  }

  get hasReusedWorker(): boolean {
    return this.worker?.isReused === true;
  }

  noteFailure(failure: ScriptFailure): void {
    if (failure.isGivenUp === true) this.#damage = 'givenUp';
    else if (isExceeded(failure) || failure.unexplained === true) this.#damage = 'spent';
  }

  prepare(): void {
    this.#input.prepare();
  }

  async run({ index }: Slot): Promise<Commit> {
    const results = this.#results;
    results.slot = index;
    try {
      return results.addTiming(await this.#runSteps());
    } catch (error) {
      const commit = this.#stop.signal.aborted ? undefined : toErrorCommit(results.context, error);
      if (commit === undefined) throw error;
      return results.addTiming(commit);
    } finally {
      this.#hasEnded = true;
      this.early.close();
      this.#input.close();
      this.#logged = this.#lines?.finish();
    }
  }

  async #runSteps(): Promise<Commit> {
    const { spec, assignment, services } = this;
    const { context, sink } = this.#results;
    checkJobLimits(spec, services.workers);
    this.#results.enter('fetch');
    const page = await this.#input.readPage();
    const key = (await findWorkerKey(spec))!;
    throwIfStopped(this.#stop.signal);
    const refusal = findRefusal(context, services.aborts);
    if (refusal !== undefined) return refusal;
    await services.contact.confirm(context);
    this.#results.enter('start');
    const work = toPlacedWork(spec, assignment, page);
    const end = await new Promise<PlacedResult | FailedImport>((resolve, reject) => {
      const { bounds, onSeat, openLog } = this;
      const readDamage = () => this.#damage;
      this.#request = { spec, assignment, key, bounds, work, sink, onSeat, openLog, readDamage, resolve, reject };
      services.shared.add(this.#request);
    });
    throwIfStopped(this.#stop.signal);
    if (!('result' in end)) return end.toCommit(context);
    const commit = await this.#toCommit(end);
    // The worker of a cancelled item is stopped now, unless other items still need it.
    if (this.#isAborted || this.early.isRequested) await this.#waitIfLast();
    else if (this.#damage === 'givenUp') await this.#waitBeforeRetry(commit);
    throwIfStopped(this.#stop.signal);
    return commit;
  }

  private readonly onSeat = (seat: SharedWorker | undefined): void => {
    this.#seat = seat;
    this.stopper.setWorker(seat?.pooled);
    this.#results.enter(seat === undefined ? 'start' : 'run');
    this.#results.beganMs = this.services.clock.monotonic();
    if (seat !== undefined) this.early.open({ requestStop: () => undefined, cutRun: () => this.#cut() }, false);
  };

  private readonly openLog = (mask: SecretMask): LogListener =>
    (this.#lines ??= this.services.logs.openLines(this.assignment, this.bounds, mask)).addLogText;

  async #toCommit({ result, reason, memory, isSuspect, hasOtherSuspects }: PlacedResult): Promise<Commit> {
    const results = this.#results;
    const { from, to } = this.assignment;
    const busyMs = this.services.clock.monotonic() - results.beganMs;
    results.enter();
    if (this.#isAborted && results.sink.next === from) return toAbortedCommit(results.context, [from]);
    const diedInShutdown = result.kind === 'gone' && reason === undefined && (await this.early.isShutdown(result.exit));
    const stop = { reason, memory, diedInShutdown, finishesEarly: this.early.isRequested, isCut: false };
    const details = { busyMs, suspect: isSuspect ? from : undefined, begunUpTo: to, ...stop };
    const commit = await toRunCommit(results, result, details);
    if (result.kind !== 'gone') return commit;
    const failures = commit.request.failures.map((failure) => ({
      ...(hasOtherSuspects === true ? withNeighbourHint(failure) : failure),
      retry: failure.retry ?? ('alone' as const),
    }));
    return { ...commit, request: { ...commit.request, failures } };
  }

  /** A retry must not start next to the old run, which ends only with its worker. */
  async #waitBeforeRetry({ request: { failures } }: Commit): Promise<void> {
    const hasRetries = countUsedRetries(this.assignment) < this.spec.options.retries;
    if (!failures.some(({ retry }) => retry === 'newWorker' || (hasRetries && retry !== false))) return;
    await Promise.race([this.worker?.gone, new Promise<void>((resolve) => (this.#onCut = resolve))]);
    await this.#waitIfLast();
  }

  /** A node that stops gives up all items of a worker at once. They must not run elsewhere before that worker has exited. */
  async #waitIfLast(): Promise<void> {
    await drainEventLoop();
    await this.#seat?.stopping;
  }

  /** Ends the wait for the item. */
  #cut(): void {
    const request = this.#request;
    this.#onCut?.();
    if (request === undefined) return;
    if (!this.services.shared.withdraw(request)) return this.#seat?.cancel(request);
    const result = { kind: 'ended', items: 0 } as const;
    request.resolve({ result, reason: undefined, memory: false, isSuspect: false });
  }

  finish(commit: Commit): Promise<FinishedAttempt> {
    if (this.#stop.signal.aborted) return Promise.reject(new StoppedError());
    return Promise.resolve(this.#results.finish(commit, this.#logged));
  }

  close(): undefined {}

  async stop(): Promise<void> {
    this.#stop.abort();
    this.#input.close();
    this.#results.sink.output.drop();
    this.#cut();
    await this.#waitIfLast();
  }

  abortItems(items: ReadonlySet<number>): void {
    if (this.#request === undefined || !items.has(this.assignment.from)) return;
    this.#isAborted = true;
    this.#cut();
  }

  finishEarly(graceMs?: number): boolean {
    return this.#seat !== undefined && this.early.request(graceMs);
  }

  preventStart(): object {
    return {};
  }

  describeReturn(): { readonly mayHaveEffects?: boolean } {
    return this.hasRunningEffects ? { mayHaveEffects: true } : {};
  }

  get hasRunningEffects(): boolean {
    return this.#seat !== undefined && !this.early.awaitsPermit && this.#results.context.mayHaveEffects();
  }

  getProgress(): AttemptProgress {
    if (this.#seat === undefined) return { items: 0, runningMs: 0 };
    const runningMs = this.services.clock.monotonic() - this.#results.beganMs;
    const items = this.#results.sink.next - this.assignment.from;
    return { items, runningMs, itemMs: runningMs, ...(this.#results.context.locks.isUsed && { usesLocks: true }) };
  }

  get working(): WorkingAttempt | undefined {
    const { spec, assignment, worker } = this;
    if (this.#hasEnded || worker === undefined || this.#seat?.hasBegun(this.#request!) !== true) return undefined;
    return { spec, assignment, worker, itemMs: this.getProgress().runningMs, isPlaced: true };
  }
}
