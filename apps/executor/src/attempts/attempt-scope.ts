import { type Assignment, type JobSpec, getMode } from '@das/contracts';
import type { Commit } from '@das/execution';
import { StoppedError } from '@das/store-client';
import { type EffectiveLimits, type PooledWorker, combineLimits } from '@das/workers';
import { CommandRun } from '../commands/command-run.js';
import type { ItemOutputs } from '../commands/item-outputs.js';
import type { JobEnvironment } from '../environments/environment.js';
import { type OpenedObject, ScriptObjects } from '../files/script-objects.js';
import { StartPermits } from './start-times.js';
import { noMask } from '../script-variables.js';
import type { AttemptContext } from './attempt-context.js';
import { EarlyFinish } from './early-finish.js';
import { competesForMemory } from './job-limits.js';
import { type AttemptJournal, createJournal } from './parts/attempt-journal.js';
import { CopyAttempt } from './parts/copy-attempt.js';
import { PartAttempt, type RunContext } from './parts/part-attempt.js';
import { PartInput } from './parts/part-input.js';
import { type DivisionListener, PartRecall } from './parts/part-recall.js';
import { ProgressMeter } from './progress-meter.js';
import { WorkerStopper } from './worker-stopper.js';

/** Runs an attempt in a worker, and returns its commit. Each feature wraps a runner, and ./runners.ts stacks them. */
export type Runner = (scope: AttemptScope, worker: PooledWorker) => Promise<Commit>;

/** The objects that exist once for each attempt. This class only connects them. */
export class AttemptScope {
  readonly #stop = new AbortController();
  /** Aborted when the attempt is stopped. */
  readonly signal: AbortSignal = this.#stop.signal;
  /** Cancels the reads of the input and the lock requests that still wait. Aborted when the worker has finished or the attempt is stopped. */
  readonly inputReads = new AbortController();
  readonly bounds: EffectiveLimits;
  readonly items: PartInput;
  readonly recall: PartRecall;
  /** Exists for every attempt. Only an attempt on a copy also has `environment.copy`. */
  readonly copyAttempt: CopyAttempt;
  readonly stopper: WorkerStopper;
  readonly early: EarlyFinish;
  readonly progress = new ProgressMeter();
  /** Set if the attempt is a command that runs once. */
  readonly command: CommandRun | undefined;
  /** Set if the attempt runs the items of a command with a workspace. It stays unopened on a copy. */
  readonly journal: AttemptJournal | undefined;

  environment: JobEnvironment = { binding: {}, script: {}, mask: noMask };
  worker: PooledWorker | undefined;
  outputs: ItemOutputs | undefined;
  /** Resolves when the log lines of the attempt are stored. */
  logged: Promise<void> | undefined;
  onDivided: DivisionListener = () => undefined;

  constructor(
    readonly context: AttemptContext,
    readonly spec: JobSpec,
    assignment: Assignment,
  ) {
    const { limits = {}, timeoutMs } = spec.options;
    const { signal } = this;
    const runsOnce = spec.command?.once === true && assignment.kind === 'main';
    const isWaiting = (): boolean => this.environment.copy?.isWaiting === true;
    const hasOtherEffects = (): boolean => this.attempt.locks.isUsed || this.outputs?.hasLiveOutput === true;
    this.command = runsOnce ? new CommandRun(context, assignment, limits.stepOutputBytes) : undefined;
    this.journal = createJournal(context, spec, assignment, signal);
    this.bounds = combineLimits(limits, context.limits);
    this.stopper = new WorkerStopper(context.clock, timeoutMs, this.bounds.wallMs, isWaiting);
    this.copyAttempt = new CopyAttempt(context, spec, assignment, signal, hasOtherEffects);
    this.early = new EarlyFinish(context.clock);
    signal.addEventListener('abort', () => this.inputReads.abort());
    this.items = new PartInput(context, spec.input, assignment, this.inputReads.signal);
    const attempt = new PartAttempt(context, spec, assignment, createRunContext(this, assignment));
    this.recall = new PartRecall(attempt, context.clock, signal);
  }

  /** After a recall, this is the attempt of the kept items. */
  get attempt(): PartAttempt {
    return this.recall.current;
  }

  get assignment(): Assignment {
    return this.attempt.assignment;
  }

  get isStopped(): boolean {
    return this.signal.aborted;
  }

  abort(): void {
    this.#stop.abort();
  }

  throwIfStopped(): void {
    if (this.isStopped) throw new StoppedError();
  }
}

function createRunContext(scope: AttemptScope, assignment: Assignment): RunContext {
  const { context, spec, bounds, items, stopper, inputReads } = scope;
  return {
    node: context.node,
    run: context.createId(),
    sandbox: getMode(spec) === 'sandbox' ? context.sandbox : undefined,
    store: context.store,
    ledger: context.ledger,
    objects: createScriptObjects(scope, assignment),
    starts: scope.early.withhold(new StartPermits(context.starts, assignment.job, inputReads.signal)),
    bounds,
    competesForMemory: competesForMemory(bounds, context.slots),
    hasAllSlots: (assignment.slots ?? 1) >= context.slots,
    signal: scope.signal,
    inputSignal: inputReads.signal,
    command: scope.command,
    journal: scope.journal,
    getOutputs: () => scope.outputs!,
    hideSecrets: (failure) => scope.environment.mask.hideInFailure(failure),
    onFinished: (item) => items.files?.removeFinished(item),
    findFileName: (item) => items.files?.findName(item),
    findItemText: (item) => (spec.command === undefined || items.hasFiles ? undefined : items.findText(item)),
    readLimitHits: () => stopper.readLimitHits(),
    readFetchedBytes: () => scope.environment.copy?.fetchedBytes,
    onLimitReached: (limit) => stopper.stop(limit),
  };
}

/** Returns the objects that the script of an attempt can open and store. */
function createScriptObjects(scope: AttemptScope, assignment: Assignment): ScriptObjects {
  const { context, inputReads, bounds } = scope;
  const { job, kind, from } = assignment;
  const open = async (sha256: string): Promise<OpenedObject> => {
    if (scope.worker === undefined) throw new StoppedError();
    return context.code.files.openObject(scope.worker, sha256, job);
  };
  return new ScriptObjects(job, context.objects, open, context.clock, inputReads.signal, {
    items: kind === 'map' ? assignment : { from, to: from + 1 },
    bytesPerItem: bounds.outputFileBytes,
  });
}
