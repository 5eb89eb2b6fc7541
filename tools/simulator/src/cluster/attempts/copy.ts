import { type Assignment, type AttemptRef, type Failure, type JobSpec, getMode, hasBegunItems } from '@das/contracts';
import type { PartOutcome } from '@das/execution';
import type { JobPlan } from '../../workload.js';
import type { Environment } from '../environment.js';
import type { Process } from '../machine.js';

/** The parts of an attempt that a copy uses. */
interface CopyAttempt {
  readonly cluster: Environment;
  readonly executor: { readonly process: Process };
  readonly spec: JobSpec;
  readonly plan: JobPlan;
  readonly assignment: Assignment;
  readonly stopped: boolean;
  getRef(): AttemptRef;
  runAfter(ms: number, run: () => void): void;
  refuse(incompatible: Failure): void;
  giveBack(outcome: 'staleAttempt'): void;
}

/** Time that a copy needs to fetch the files of a part (ms). */
const fetchMs = 150;

const refusals = {
  unable: { code: 'WORKSPACE_UNAVAILABLE', message: 'it cannot mount a view' },
  copy: { code: 'COPY_NEEDED', message: 'it does not share your files' },
  begun: { code: 'WORKSPACE_UNAVAILABLE', message: 'the earlier job has begun its items' },
} as const;

/** Returns the reason for which the node of an attempt returns it at once. */
export function findRefusal({ cluster, executor, spec, plan, assignment }: CopyAttempt): Failure | undefined {
  const kind = cluster.site.findKind(executor.process.name);
  if (getMode(spec) === 'sandbox' || kind === 'inPlace') return undefined;
  if (kind === 'unable' || assignment.copy === undefined) return refusals[kind];
  if (!hasBegunItems(spec.workspace, assignment)) return undefined;
  cluster.site.openWorkspace(plan).suspects.add(executor.process.name);
  return refusals.begun;
}

export const runsOnCopy = ({ cluster, executor, spec }: CopyAttempt): boolean =>
  getMode(spec) === 'inPlace' && cluster.site.findKind(executor.process.name) === 'copy';

/** Connects one attempt to the file service, as `CopyPart` of the executor does. */
export class Copy {
  constructor(private readonly run: CopyAttempt) {}

  fetch(done: () => void): void {
    const { cluster, plan, assignment } = this.run;
    this.#ask(
      () => cluster.site.openWorkspace(plan).checkCopy(assignment),
      () => this.run.runAfter(fetchMs, done),
    );
  }

  /** Returns the changes of the finished items to the submitter, and then calls `commit`. A failure of a trial discards the part. */
  complete(outcome: PartOutcome, commit: () => void): void {
    const { cluster, plan, assignment, executor } = this.run;
    const workspace = cluster.site.openWorkspace(plan);
    const [failure] = outcome.failures;
    if (failure !== undefined && assignment.copy === 'trial') {
      workspace.bind(assignment);
      workspace.suspects.add(executor.process.name);
      return this.run.refuse({ code: 'COPY_FAILED', item: failure.item, message: failure.message });
    }
    let isApplied = false;
    this.#ask(() => {
      if (!isApplied && plan.hasEffects === true) workspace.applyCopy(outcome.done);
      isApplied = true;
    }, commit);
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
