import {
  type Assignment,
  type CommitRequest,
  type Failure,
  type JobSpec,
  type NodeAttempt,
  Fault,
  benignEndReasons,
} from '@das/contracts';
import {
  type PartOutcome,
  type AttemptKey,
  type AttemptReport,
  type CommitResult,
  countDoneItems,
  findKeptAttempt,
  toAttemptKey,
  toAttemptReport,
} from '@das/executor-core';
import type { Environment } from '../environment.js';
import type { StoreRequest, OperationName, Outcome, Reply, StoreReply } from '../operations.js';
import { type JobPlan, isOnce } from '../../workload.js';
import type { Process } from '../machine.js';
import type { Output, Worked } from '../site/part-records.js';
import { RemoteRun, findRefusal, runsRemotely, takeOver } from './remote-attempt.js';

export const noOutput: Output = { rows: [], raw: new Uint8Array() };

export interface Work {
  start(): void;
  /** Simulates that the worker process dies. */
  crash(): void;
  /** Returns the number of finished items. Steps do not report their progress. */
  countFinished?(): number;
  /** Returns the time since the start of the current item (ms). */
  measureItemMs?(): number;
  /** Called when the kept items of a divided part have their attempt. */
  continue?(): void;
  /** Interrupts the current item, and commits the finished ones. */
  finishEarly?(): void;
  /** Called when the store has accepted the commit. */
  handleCommit?(outcome: PartOutcome): void;
}

/** The executor that runs an attempt. */
interface AttemptOwner {
  readonly process: Process;
  handleWorkerEnd(key: AttemptKey): void;
  handleDivision(divided: Assignment, report: AttemptReport, kept: Assignment | undefined): void;
  end(key: AttemptKey, assignment: Assignment, kind: 'committed' | 'returned', report: AttemptReport): void;
}

/** Pause before a request to the store is repeated for the first time (ms). It doubles with each further repetition. */
const firstPauseMs = 50;
/** Maximum pause before a request is repeated (ms). */
const longestPauseMs = 2_000;
/** Time that a killed worker needs to exit (ms). */
const exitMs = 40;
const callOptions = { timeoutMs: 10_000, tryMs: 2_000 };

/** One attempt with a simulated worker. Like the real executor, it repeats its requests to the store until there is a reply. */
export class AttemptRun {
  stopped = false;
  readonly plan: JobPlan;
  readonly run: string;
  #startedMs: number | undefined;
  #work: Work | undefined;
  #remoteRun: RemoteRun | undefined;
  #hasFinished = false;
  #hasCommit = false;

  constructor(
    readonly cluster: Environment,
    readonly executor: AttemptOwner,
    readonly spec: JobSpec,
    /** After a recall, this is the attempt of the kept items. */
    public assignment: Assignment,
  ) {
    this.plan = cluster.requirePlan(spec.job);
    this.run = cluster.createRunId();
  }

  get #key(): AttemptKey {
    return toAttemptKey(this.assignment);
  }

  start(Worker: new (run: AttemptRun) => Work): void {
    this.#startedMs = this.executor.process.readClock();
    const refusal = findRefusal(this);
    // The executor must first finish the step that has started the attempt.
    if (refusal !== undefined) return this.runAfter(0, () => this.refuse(refusal));
    const begin = (recorded: Worked | undefined): void =>
      recorded === undefined ? this.#startWorker(Worker) : this.runAfter(0, () => this.#store(recorded));
    if (!runsRemotely(this)) return begin(takeOver(this));
    this.#remoteRun = new RemoteRun(this);
    this.#remoteRun.fetch(begin);
  }

  #startWorker(Worker: new (run: AttemptRun) => Work): void {
    if (isOnce(this.spec)) {
      if (!this.cluster.markStart(this.executor.process.name, this.#key))
        return this.failPart({ code: 'COMMAND_LOST', message: 'the attempt was marked before' });
      this.cluster.onCommandStarted(this.spec.job);
    }
    this.#work = new Worker(this);
    this.#work.start();
  }

  stop(): void {
    this.stopped = true;
  }
  finishEarly(): void {
    if (this.stopped || this.#hasFinished) return;
    // A remote node cannot separate the files of the interrupted item.
    if (this.#remoteRun !== undefined && !isOnce(this.spec)) this.giveBack('abandoned');
    else this.#work?.finishEarly?.();
  }
  /** Stops the attempt unless it has had an effect. The report follows when the worker has exited. */
  takeBack(): void {
    const isQueued = this.#startedMs === undefined;
    const isFinal = this.#hasCommit || this.#remoteRun?.mustStay !== false;
    if (this.stopped || (!isQueued && isFinal && this.cluster.mutation.agreesAlways !== true)) return;
    this.stop();
    const { process } = this.executor;
    this.cluster.site.openWorkspace(this.plan).takeBack(this.assignment, process);
    const report = { outcome: 'abandoned', reason: benignEndReasons.takenBack, isTakenBack: true } as const;
    const end = (): void => this.executor.end(this.#key, this.assignment, 'returned', report);
    if (this.cluster.mutation.confirmsEarly === true) process.runAfter(0, end);
    process.runAfter(exitMs, () => {
      this.cluster.watch.recordExit(this.#key);
      end();
    });
  }
  crash(): void {
    if (!this.stopped) this.#work?.crash();
  }
  getProgress(): Pick<NodeAttempt, 'items' | 'runningMs' | 'itemMs' | 'remoteProgress'> {
    if (this.#startedMs === undefined) return { items: 0, runningMs: 0 };
    const items = this.#work?.countFinished?.() ?? 0;
    const runningMs = this.#measureBusyMs();
    return {
      items,
      runningMs,
      itemMs: this.#work?.measureItemMs?.() ?? runningMs,
      remoteProgress: this.#remoteRun?.measure(),
    };
  }

  /** Calls `run` after `ms`, unless the attempt was stopped. */
  runAfter(ms: number, run: () => void): void {
    this.executor.process.runAfter(ms, () => {
      if (!this.stopped) run();
    });
  }

  /**
   * Repeats a request until there is a reply. If the job no longer exists, the attempt ends. Any other refusal fails the part, because
   * another node would get the same refusal.
   */
  ask<K extends OperationName>(
    op: K,
    request: StoreRequest<K>,
    done: (answer: Exclude<Outcome<K>, Fault | undefined>) => void,
    raw?: Uint8Array,
    pauseMs = firstPauseMs,
  ): void {
    if (this.stopped) return;
    this.cluster.store.ask(this.executor.process, op, request, { ...callOptions, raw }, (outcome) => {
      if (this.stopped) return;
      if (outcome instanceof Fault) return this.#onRejected(outcome);
      if (outcome !== undefined) return done(outcome);
      if (this.cluster.mutation.commitOnce === true && op === 'commitPart') return this.giveBack('abandoned');
      this.runAfter(pauseMs, () => this.ask(op, request, done, raw, Math.min(pauseMs * 2, longestPauseMs)));
    });
  }

  /** Handles the result of the worker. A remote node first returns its files. */
  handleResult(worked: Worked): void {
    if (this.#remoteRun === undefined) this.#store(worked);
    else {
      // A trial frees its slot before its files return.
      if (this.assignment.remoteUse === 'trial') this.#reportFinished();
      this.#remoteRun.complete(worked, () => this.#store(worked));
    }
  }

  /** Commits the output. If `staged` is set in the plan of the job, first stages the output. */
  #store({ outcome, output, sealed }: Worked): void {
    this.#hasCommit = true;
    if (outcome.kept === undefined) this.#reportFinished();
    const request: CommitRequest = {
      attempt: this.getRef(),
      node: this.executor.process.name,
      runId: this.run,
      rows: [],
      done: [...outcome.done],
      failures: [...outcome.failures],
      unfinished: [...outcome.unfinished],
      kept: outcome.kept,
      busyMs: this.#measureBusyMs(),
      sealed,
      ...(this.#remoteRun && { timing: { slot: 0, phases: [0, 0, 0, 0], fetchedBytes: 0 } }),
      ...(this.assignment.mayEndJob === true ? { mayEndJob: true } : {}),
    };
    const items = countDoneItems(outcome);
    if (!this.plan.staged || output.rows.length === 0)
      return this.#commit({ ...request, rows: output.rows }, output.raw, items);
    this.ask(
      'stageOutput',
      { attempt: this.getRef(), runId: this.run, rows: output.rows },
      ({ reply }) => {
        if (reply.outcome !== 'staged') return this.giveBack(reply.outcome);
        this.#commit(request, noOutput.raw, items);
      },
      output.raw,
    );
  }

  /** Fails the part permanently, because no other node could run it either. */
  failPart(fatal: Failure): void {
    this.#hasCommit = true;
    this.#reportFinished();
    const { name: node } = this.executor.process;
    const nothing = { rows: [], done: [], failures: [], unfinished: [], busyMs: 0 };
    this.#commit({ attempt: this.getRef(), node, runId: this.run, ...nothing, fatal }, noOutput.raw, 0);
  }

  /** Reports that the worker process died during a step. */
  handleStepCrash(): void {
    const { kind, from } = this.assignment;
    const failure = { code: 'ITEM_CRASHED', message: `${kind}: the worker process was killed by SIGKILL`, item: from };
    this.handleResult({ outcome: { done: [], failures: [failure], unfinished: [] }, output: noOutput });
  }

  giveBack(outcome: 'abandoned' | 'staleAttempt' | 'jobEnded'): void {
    this.stop();
    this.executor.end(this.#key, this.assignment, 'returned', { outcome });
  }

  /** Returns the attempt because of this node, or without `incompatible` because of a fence. */
  refuse(incompatible?: Failure): void {
    this.stop();
    const reason = incompatible?.message ?? 'the attempt is fenced';
    const report = { outcome: 'abandoned', reason, incompatible } as const;
    this.executor.end(this.#key, this.assignment, 'returned', report);
  }

  getRef(): CommitRequest['attempt'] {
    const { job, generation, part, attempt } = this.assignment;
    return { job, generation, part, attempt };
  }

  #reportFinished(): void {
    if (!this.#hasFinished) this.executor.handleWorkerEnd(this.#key);
    this.#hasFinished = true;
  }

  #commit(request: CommitRequest, raw: Uint8Array, items: number): void {
    const onReply = ({ reply }: StoreReply<Reply<'commitPart'>>): void => {
      const result = { commit: { request, items }, reply };
      if (request.kept !== undefined) return this.#onDivided(result);
      this.stop();
      if (reply.outcome === 'committed' || reply.outcome === 'alreadyCommitted') this.#work?.handleCommit?.(request);
      const report = { ...toAttemptReport(result), remoteProgress: this.#remoteRun?.measure() };
      this.executor.end(this.#key, this.assignment, 'committed', report);
    };
    this.ask('commitPart', request, onReply, raw);
  }

  #onDivided(result: CommitResult): void {
    const divided = this.assignment;
    const kept = findKeptAttempt(divided, result);
    this.assignment = kept ?? divided;
    this.executor.handleDivision(divided, toAttemptReport(result), kept);
    if (!this.stopped) this.#work?.continue?.();
  }

  #onRejected(fault: Fault): void {
    if (fault.code === 'JOB_NOT_FOUND') return this.giveBack('jobEnded');
    this.failPart({ code: fault.code, message: fault.message });
  }

  #measureBusyMs(): number {
    return Math.max(0, this.executor.process.readClock() - (this.#startedMs ?? this.executor.process.readClock()));
  }
}
