import { type Assignment, type JobSpec, getMode } from '@das/contracts';
import { withSpan } from '@das/platform';
import { StoppedError } from '@das/store-client';
import { type EffectiveLimits, combineLimits } from '@das/workers';
import { CommandRun } from '../commands/command-run.js';
import { type OpenedObject, ScriptObjects } from '../files/script-objects.js';
import type { AttemptContext } from './attempt-context.js';
import { RemoteRunner, type ReturningCommit } from './remote-runner.js';
import { EarlyFinish } from './early-finish.js';
import { competesForMemory } from './job-limits.js';
import { LoggingRunner } from './logging-runner.js';
import { AttemptIntent, needsIntent } from './parts/attempt-intent.js';
import { type AttemptJournal, createJournal } from './parts/attempt-journal.js';
import { RemoteAttempt } from './parts/remote-attempt.js';
import { PartAttempt, type RunContext } from './parts/part-attempt.js';
import { PartInput } from './parts/part-input.js';
import { PartRecall } from './parts/part-recall.js';
import { ReleasingRunner } from './releasing-runner.js';
import type { Runner } from './runner.js';
import { ScriptRunner } from './script-runner.js';
import { StartPermits } from './start-times.js';
import { openWork } from './work.js';
import { WorkRunner } from './work-runner.js';
import { WorkerStopper } from './worker-stopper.js';

/** Creates the objects of one attempt, and gives each one what it uses. None of them knows this class. */
export class AttemptComponents {
  /** Cancels the reads of the input and the lock requests that still wait. Aborted when the worker has finished or the attempt is stopped. */
  readonly #inputReads = new AbortController();
  readonly #bounds: EffectiveLimits;
  readonly items: PartInput;
  readonly recall: PartRecall;
  readonly remoteAttempt: RemoteAttempt;
  readonly stopper: WorkerStopper;
  readonly early: EarlyFinish;
  /** Set if the attempt is a command that runs once. */
  readonly command: CommandRun | undefined;
  /** Set if the attempt runs the items of a command with a workspace. It stays unopened on a remote node. */
  readonly journal: AttemptJournal | undefined;
  /** Like the journal, but also for functions. */
  readonly intent: AttemptIntent | undefined;
  readonly releasing: ReleasingRunner<ReturningCommit>;
  /** The outermost runner. */
  readonly logging: LoggingRunner<ReturningCommit>;

  /** `signal` is aborted when the attempt is stopped. */
  constructor(
    private readonly context: AttemptContext,
    private readonly spec: JobSpec,
    private readonly assignment: Assignment,
    private readonly signal: AbortSignal,
  ) {
    const { limits = {}, timeoutMs, halt } = spec.options;
    const runsOnce = spec.command?.once === true && assignment.kind === 'main';
    const isWaiting = (): boolean => this.remoteAttempt.environment.remotePart?.isWaiting === true;
    const hasOtherEffects = (): boolean =>
      this.recall.current.locks.isUsed || this.logging.outputs?.hasLiveOutput === true;
    signal.addEventListener('abort', () => this.#inputReads.abort());
    this.#bounds = combineLimits(limits, context.limits);
    this.command = runsOnce ? new CommandRun(context, assignment, limits.stepOutputBytes) : undefined;
    this.journal = createJournal(context, spec, assignment, signal);
    this.stopper = new WorkerStopper(context.clock, timeoutMs, this.#bounds.wallMs, isWaiting);
    this.remoteAttempt = new RemoteAttempt(context, spec, assignment, signal, hasOtherEffects);
    this.early = new EarlyFinish(context.clock, halt?.startsWith('soon'));
    this.items = new PartInput(context, spec.input, assignment, this.#inputReads.signal);
    if (needsIntent(spec, assignment))
      this.intent = new AttemptIntent(context, spec, assignment, this.items, this.journal);
    this.recall = new PartRecall(
      new PartAttempt(context, spec, assignment, this.#createRunContext()),
      context.clock,
      signal,
    );
    // The runners, from the outermost: logging, releasing, remote execution, tracing, script, work.
    // The order matters. The log stays open until the worker is released, because a command can print until it has ended. Remote execution begins
    // before the import, and returns its changes while the attempt still has the worker.
    const remoteRunner = new RemoteRunner(addTracing(this.#createScriptRunner()), this.recall.current, this.items);
    const release = { pools: context.pools, items: assignment, early: this.early, command: this.command };
    this.releasing = new ReleasingRunner(remoteRunner, { ...release, inputReads: this.#inputReads });
    this.logging = this.#addLogs(this.releasing);
  }

  #createScriptRunner(): Runner {
    const { spec, recall, stopper, early, items, journal, intent, command } = this;
    const { node, clock, code, inputFiles, store, objects } = this.context;
    const attempt = recall.current;
    const sources = { spec, items, journal, store, objects, signal: this.#inputReads.signal };
    const parts = {
      clock,
      recall,
      stopper,
      early,
      items,
      journal,
      intent,
      command,
      mayRunRemotely: spec.workspace?.mayRunRemotely === true,
    };
    const work = new WorkRunner((request) => openWork(sources, attempt, request), parts);
    const script = { node, clock, code, inputFiles, spec, bounds: this.#bounds, stopper, part: attempt.part };
    return new ScriptRunner(work, script);
  }

  #addLogs<Result>(inner: Runner<Result>): LoggingRunner<Result> {
    const { node, clock, logs, createId, outputStorage, writePage } = this.context;
    const { command, input } = this.spec;
    // An exclusive job belongs to one program, which copies the log to its own streams. Older nodes would reject a new field for that.
    const hasPartialLines = input.kind === 'blocks' && input.open?.exclusive === true;
    const log = { node, clock, logs, assignment: this.assignment, bounds: this.#bounds, hasPartialLines };
    const onLost = (item: number): void => this.stopper.stop('disk', item);
    const findItemText = this.items.findText;
    return new LoggingRunner(inner, { ...log, command, createId, outputStorage, writePage, findItemText, onLost });
  }

  #createRunContext(): RunContext {
    const { context, spec, assignment, items, stopper, remoteAttempt } = this;
    const inputSignal = this.#inputReads.signal;
    return {
      node: context.node,
      run: context.createId(),
      sandbox: getMode(spec) === 'sandbox' ? context.sandbox : undefined,
      store: context.store,
      outputBudget: context.outputBudget,
      objects: this.#createScriptObjects(),
      starts: this.early.withhold(new StartPermits(context.starts, assignment.job, inputSignal)),
      bounds: this.#bounds,
      competesForMemory: competesForMemory(this.#bounds, context.slots),
      hasAllSlots: (assignment.slots ?? 1) >= context.slots,
      signal: this.signal,
      inputSignal,
      command: this.command,
      journal: this.journal,
      getOutputs: () => this.logging.outputs!,
      hideSecrets: (failure) => remoteAttempt.environment.mask.hideInFailure(failure),
      items,
      findItemText: (item) => (spec.command === undefined || items.hasFiles ? undefined : items.findText(item)),
      stopper,
      readFetchedBytes: () => remoteAttempt.environment.remotePart?.fetchedBytes,
    };
  }

  /** Returns the objects that the script can open and store. */
  #createScriptObjects(): ScriptObjects {
    const { context, assignment } = this;
    const { job, kind, from } = assignment;
    const open = async (sha256: string): Promise<OpenedObject> => {
      const { worker } = this.releasing;
      if (worker === undefined) throw new StoppedError();
      return context.inputFiles.openObject(worker, sha256, job);
    };
    return new ScriptObjects(job, context.objects, open, context.clock, this.#inputReads.signal, {
      items: kind === 'map' ? assignment : { from, to: from + 1 },
      bytesPerItem: this.#bounds.outputFileBytes,
    });
  }
}

const addTracing = (inner: Runner): Runner => ({
  run: (request) => withSpan('worker-run', {}, () => inner.run(request)),
});
