import {
  type Assignment,
  type AttemptRef,
  type RemoteProgress,
  type Failure,
  type JobSpec,
  isSandboxed,
} from '@das/contracts';
import type { JobPlan } from '../../workload.js';
import type { Environment } from '../environment.js';
import type { Process } from '../machine.js';
import type { Worked } from '../site/part-records.js';

/** The parts of an attempt that a remote node uses. */
interface RemoteAttempt {
  readonly cluster: Environment;
  readonly executor: { readonly process: Process };
  readonly spec: JobSpec;
  readonly plan: JobPlan;
  readonly assignment: Assignment;
  readonly stopped: boolean;
  getRef(): AttemptRef;
  runAfter(ms: number, run: () => void): void;
  refuse(incompatible?: Failure): void;
  giveBack(outcome: 'staleAttempt'): void;
}

/** Time that a remote node needs to fetch the files of a part, and to send its changes (ms). */
const fetchMs = 150;
const stageMs = 20;
/** One of this many parts has large files, which take this many times as long. */
const large = { gap: 7, factor: 25 };

const refusals = {
  unable: { code: 'WORKSPACE_UNAVAILABLE', message: 'it cannot mount your files' },
  remote: { code: 'REMOTE_NEEDED', message: 'it does not share your files' },
  home: { code: 'REMOTE_REFUSED', message: 'an item reads a private file' },
} as const;
/** One of this many items of a command makes its part fall back. */
const privateItemGap = 97;

/** Returns the reason for which the node of an attempt returns it at once. */
export function findRefusal({ cluster, executor, spec, assignment }: RemoteAttempt): Failure | undefined {
  const kind = cluster.site.findKind(executor.process.name);
  if (isSandboxed(spec) || kind === 'local') return undefined;
  return kind === 'unable' || assignment.remoteUse === undefined ? refusals[kind] : undefined;
}

export const runsRemotely = ({ cluster, executor, spec }: RemoteAttempt): boolean =>
  !isSandboxed(spec) && cluster.site.findKind(executor.process.name) === 'remote';

/** Returns the results that an earlier attempt has recorded for a part. */
export function takeOver({ cluster, plan, assignment }: RemoteAttempt): Worked | undefined {
  if (plan.hasEffects !== true || cluster.mutation.ignoresRecords === true) return undefined;
  return cluster.site.openWorkspace(plan).records.takeOver(assignment);
}

/** Connects one attempt to the file service, as `RemotePart` of the executor does. */
export class RemoteRun {
  /** Set when the replay is requested. */
  mustStay = false;
  readonly #startedMs: number;
  readonly #factor: number;
  #waitedMs = 0;
  #waitsSinceMs: number | undefined;

  constructor(private readonly run: RemoteAttempt) {
    this.#startedMs = this.#waitsSinceMs = this.#readClock();
    this.#factor = run.assignment.from % large.gap === 0 ? large.factor : 1;
  }

  measure(): RemoteProgress {
    const now = this.#readClock();
    const waitedMs = this.#waitedMs + now - (this.#waitsSinceMs ?? now);
    return { elapsedMs: now - this.#startedMs, waitedMs, bytes: 0, requests: 2, mustStay: this.mustStay };
  }

  #readClock(): number {
    return this.run.executor.process.readClock();
  }

  fetch(done: (recorded: Worked | undefined) => void): void {
    const { cluster, plan, assignment } = this.run;
    let recorded: Worked | undefined;
    const serve = (): void => {
      recorded = takeOver(this.run);
      if (recorded === undefined) cluster.site.openWorkspace(plan).checkCopy(assignment);
    };
    const begin = (): void => {
      this.#waitedMs = this.measure().waitedMs;
      this.#waitsSinceMs = undefined;
      done(recorded);
    };
    this.#ask(serve, () => this.run.runAfter(this.#factor * fetchMs, begin));
  }

  /** Returns the changes of the finished items to the submitter, and then calls `commit`. A trial can fall back instead. */
  complete(worked: Worked, commit: () => void): void {
    const { cluster, plan, assignment, executor } = this.run;
    const workspace = cluster.site.openWorkspace(plan);
    const refusal = assignment.remoteUse === 'trial' ? this.#findRefusal(worked) : undefined;
    if (refusal !== undefined) {
      workspace.bind(assignment);
      workspace.suspects.add(executor.process.name);
      return this.run.refuse(refusal);
    }
    let isRecorded = plan.hasEffects !== true;
    this.#waitsSinceMs = this.#readClock();
    this.run.runAfter(this.#factor * stageMs, () => {
      this.mustStay = true;
      this.#ask(
        () => {
          isRecorded ||= workspace.applyRemoteChanges(assignment, worked, executor.process);
        },
        () => (isRecorded ? commit() : this.run.refuse()),
      );
    });
  }

  #findRefusal({ outcome: { failures, done } }: Worked): Failure | undefined {
    const [failure] = failures;
    if (failure !== undefined) return { code: 'REMOTE_FAILED', item: failure.item, message: failure.message };
    const isPrivate = done.some(({ from, to }) => Math.floor(to / privateItemGap) > Math.floor(from / privateItemGap));
    return isPrivate && this.run.plan.hasEffects === true ? refusals.home : undefined;
  }

  #ask(serve: () => void, done: () => void): void {
    const { run } = this;
    run.cluster.site.ask(run.executor.process, run.getRef(), serve, (reply) => {
      if (run.stopped) return;
      if (reply === undefined) this.#ask(serve, done);
      else if (reply === 'staleAttempt') run.giveBack(reply);
      else done();
    });
  }
}
