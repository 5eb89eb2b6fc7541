import { type JobSpec, type Language, hasTrait } from '@das/contracts';
import {
  type AttemptView,
  type Environment,
  type ExecutorExtension,
  type OwnParser,
  type ParserRequest,
} from '@das/environments';
import { type Clock, type JobId, withTimeout } from '@das/kernel';
import { Flusher } from '@das/local-workspaces';
import { CLOCK, NEW_ID } from '@das/platform';
import { StoreClient } from '@das/store-client';
import { Inject, Injectable } from '@nestjs/common';
import { WorkspaceEnvironment } from './attempts/workspace-environment.js';
import { chooseEnvironments } from './environments/choose-environment.js';
import { MachineService } from './environments/machine.service.js';
import { MountEnvironments } from './environments/mount-environments.js';
import { TransferEnvironments } from './environments/transfer-environments.js';
import { Workspaces } from './environments/workspaces.js';
import { RemoteJobs } from './remote/remote-jobs.js';

/** Time for which a stop waits for the last flush (ms). A slower flush continues without this process. */
const lastFlushMs = 3_000;

/** The entry of the extension. {@link ExecutorExtension} says when the executor calls each method. */
@Injectable()
export class WorkspaceJobsService implements ExecutorExtension {
  /** The jobs for which the leader has permitted remote execution on this node. */
  readonly #permitted = new Set<JobId>();

  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(NEW_ID) private readonly createId: () => string,
    private readonly store: StoreClient,
    private readonly machine: MachineService,
    private readonly workspaces: Workspaces,
    private readonly mounts: MountEnvironments,
    private readonly transfers: TransferEnvironments,
    private readonly remoteJobs: RemoteJobs,
    private readonly flusher: Flusher,
  ) {}

  createEnvironment(attempt: AttemptView): Environment {
    const { clock, createId, store, workspaces, mounts, transfers, remoteJobs, flusher } = this;
    if (attempt.assignment.remoteUse !== undefined) this.#permitted.add(attempt.spec.job);
    const { node, executor } = this.machine;
    const environments = chooseEnvironments({ node, traits: executor, workspaces, mounts, transfers });
    const records = { node, createId, store, logs: executor, workspaces, flusher };
    return new WorkspaceEnvironment({ ...records, clock, environments, remoteJobs }, attempt);
  }

  async findParser({ environment, submittedFrom }: ParserRequest, language: Language): Promise<OwnParser | undefined> {
    if (environment !== undefined) return this.workspaces.findParser(environment);
    if (submittedFrom === undefined || !hasTrait(language, 'parsesInCommandWorker')) return undefined;
    // A sandbox protects nothing from a submitter whose job runs locally, so this node need not start one.
    return (await this.workspaces.isOwn(submittedFrom)) ? {} : undefined;
  }

  /** A bundle has files from the project of the submitter, which must not stay on other machines. */
  mayKeepCode({ workspace }: JobSpec): boolean {
    return workspace?.ownNodes?.includes(this.machine.node) === true;
  }

  needsLeader(job: JobId): boolean {
    return this.#permitted.has(job);
  }

  keepIdle(job: JobId): boolean {
    if (this.remoteJobs.keepIdle(job)) return true;
    this.#permitted.delete(job);
    return false;
  }

  endJob(job: JobId): void {
    this.remoteJobs.forget(job);
    this.flusher.flushSoon();
  }

  async disconnect(): Promise<void> {
    await Promise.all([this.remoteJobs.close(), this.mounts.close()]);
  }

  async close(): Promise<void> {
    await this.mounts.stopTemplate();
    await withTimeout(this.clock, lastFlushMs, this.flusher.close(), () => undefined);
  }
}
