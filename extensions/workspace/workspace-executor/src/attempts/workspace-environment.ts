import type { CommitRequest } from '@das/contracts';
import type { AttemptView, EarlierWork, Environment, Slot, WorkerSetup } from '@das/environments';
import type { Clock } from '@das/kernel';
import type { Environments, WorkspaceSetup } from '../environments/workspace-setup.js';
import { LocalRecords, type RecordsContext } from '../records/local-records.js';
import type { RemoteJobs } from '../remote/remote-jobs.js';
import { failBegunItems, findCause, toFinalError } from './remote-errors.js';
import { createRemoteHooks } from './remote-hooks.js';
import { TakeBack } from './take-back.js';

export interface WorkspaceContext extends RecordsContext {
  readonly clock: Clock;
  readonly environments: Environments;
  readonly remoteJobs: Pick<RemoteJobs, 'prefetch'>;
}

/** The environment of one attempt of a workspace job. Only {@link open} shows whether the attempt runs locally or remotely. */
export class WorkspaceEnvironment implements Environment {
  readonly remote: TakeBack;
  readonly #records: LocalRecords;
  #hasSlot = false;
  #setup: WorkspaceSetup | undefined;

  constructor(
    private readonly context: WorkspaceContext,
    private readonly attempt: AttemptView,
  ) {
    this.remote = new TakeBack(attempt);
    this.#records = new LocalRecords(context, attempt);
  }

  mayHaveEffects(): boolean {
    return this.#setup?.remotePart === undefined || this.remote.mayHaveEffects;
  }

  /** A local node writes its records. A remote one fetches the extents of the inputs, but no other answer, which could become outdated. */
  prepare(): void {
    const { spec, assignment, signal, items } = this.attempt;
    this.#records.open().catch(() => undefined);
    if (assignment.remoteUse !== 'trial') return;
    items.firstPage
      ?.then((page) => page && !this.#hasSlot && this.context.remoteJobs.prefetch(spec, page.raw, signal))
      .catch(() => undefined);
  }

  async open(slot: Slot): Promise<WorkerSetup> {
    const { spec, assignment, signal, items } = this.attempt;
    this.#hasSlot = true;
    this.remote.start(this.context.clock);
    const setup = await this.remote.measure(this.context.environments.open(spec, assignment, signal, items.firstPage));
    const { remotePart, lowerLimits } = setup;
    this.#setup = setup;
    this.remote.watch(remotePart);
    // Without a local node, a part that misses the changes of the part before it could not fall back.
    const shared = assignment.remoteUse === 'trial' ? slot : undefined;
    const hooks = remotePart ? createRemoteHooks(remotePart, this.attempt, shared, lowerLimits) : this.#records.hooks;
    return { ...setup, hooks: { ...setup.hooks, ...hooks } };
  }

  async recover(): Promise<EarlierWork> {
    const records = this.#setup?.remotePart === undefined ? this.#records : undefined;
    const recovering = this.remote.measure(Promise.resolve(this.#setup?.recover?.()));
    const [recorded] = await Promise.all([recovering, records?.open()]);
    return recorded === undefined ? { inDoubt: await records?.findInDoubt() } : { recorded };
  }

  async explain(thrown: unknown): Promise<unknown> {
    this.remote.end();
    const part = this.#setup?.remotePart;
    if (part === undefined) return toFinalError(thrown, this.attempt);
    const cause = findCause(thrown, part, this.attempt);
    const pending = await part.requestHint();
    const failed = failBegunItems(cause, part, this.attempt, this.mayHaveEffects());
    // The answer of the submitter can permit the path for the remaining items.
    if (failed !== undefined && pending === undefined) this.remote.giveUp(cause);
    return failed ?? toFinalError(pending ?? cause, this.attempt);
  }

  onCommit(request: CommitRequest): void {
    this.remote.end();
    this.#records.addCommit(request);
  }

  close(isCommitted: boolean): Promise<void> | undefined {
    this.#setup?.remotePart?.close(isCommitted);
    return this.#records.close(isCommitted);
  }
}
