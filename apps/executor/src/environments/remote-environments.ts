import { type Assignment, type JobSpec, type RemoteSettings } from '@das/contracts';
import type { Clock, JobId } from '@das/kernel';
import { lowerProcessLimit } from '@das/remote-execution';
import {
  SoftwareMounts,
  MountLauncher,
  type MountTemplate,
  addMountVariables,
  probeMount,
} from '@das/remote-execution/mount';
import type { ExtentCache } from '../remote/extent-cache.js';
import { RemoteJob } from '../remote/remote-job.js';
import { RemotePart, type LaunchInMount } from '../remote/remote-part.js';
import type { FileLink } from '../remote/file-link.js';
import { listItemPaths } from '../remote/item-paths.js';
import { prefetchInputs } from '../remote/prefetch/inputs.js';
import { Profiles } from '../remote/prefetch/profiles.js';
import type { FolderAccess } from '../folders/folder-access.js';
import type { Environments, FirstPage, JobEnvironment } from './environment.js';
import { type OwnContext, createOwnEnvironment } from './own-environments.js';
import { createRefusal } from './manifest-checker.js';

export interface RemoteEnvironmentsContext extends OwnContext {
  readonly clock: Clock;
  readonly template: MountTemplate;
  readonly createLink: (spec: JobSpec) => FileLink;
  readonly folders: Pick<FolderAccess, 'grant'>;
  readonly openCache: () => Promise<ExtentCache>;
}

/** The end of a job can go unnoticed. So a node forgets a job that has had no part and no worker here for this time (ms). */
const idleMsMax = 60_000;
/** A node that cannot create a FUSE mount tries again after this time (ms), so a repair needs no restart. */
const probeAgainMs = 10_000;

/** Runs jobs remotely: in a FUSE mount of the submitter's files (ADR 83). */
export class RemoteEnvironments implements Environments {
  readonly #jobs = new Map<JobId, RemoteJob>();
  readonly #profiles = new Profiles();
  readonly #software: SoftwareMounts;
  #deleting = Promise.resolve();
  #cache: Promise<ExtentCache> | undefined;
  #obstacle: Promise<string | undefined> | undefined;

  constructor(private readonly context: RemoteEnvironmentsContext) {
    this.#software = new SoftwareMounts(context.template, context.clock);
  }

  async open(
    spec: JobSpec,
    assignment: Assignment,
    signal: AbortSignal,
    firstPage?: FirstPage,
  ): Promise<JobEnvironment> {
    return this.#openCopy(spec, await this.#createPart(spec, assignment, signal), firstPage);
  }

  /** Returns why this node cannot create a FUSE mount, or undefined if it can. */
  findObstacle(): Promise<string | undefined> {
    return (this.#obstacle ??= this.#probe());
  }

  /** Fetches the inputs of a part that waits for its slot, until `signal` aborts. Does nothing before the first part of the job has begun. */
  prefetch(spec: JobSpec, items: Uint8Array, signal: AbortSignal): void {
    const job = this.#jobs.get(spec.job);
    if (job?.settings !== undefined) prefetchInputs(job, listItemPaths(items, job.settings.folder, spec.input), signal);
  }

  /** Drops the variables of a job that has ended, and its files other than software. */
  forget(job: JobId): void {
    this.#deleting = Promise.all([this.#deleting, this.#jobs.get(job)?.close()]).then(() => undefined);
    this.#jobs.delete(job);
    this.#software.release(job);
  }

  /** Must be called regularly for a job that has no part and no worker here. Returns whether the node still has data of it. */
  keepIdle(id: JobId): boolean {
    const job = this.#jobs.get(id);
    const now = this.context.clock.monotonic();
    if (job !== undefined && now - (job.idleSince ??= now) >= idleMsMax) this.forget(id);
    return this.#jobs.has(id);
  }

  /** Closes all streams at once. Resolves when the files are deleted, and the FUSE servers of the software mounts have exited. */
  async close(): Promise<void> {
    for (const job of this.#jobs.keys()) this.forget(job);
    await Promise.all([this.#deleting, this.#software.close()]);
  }

  async #probe(): Promise<string | undefined> {
    const { template, clock } = this.context;
    const found = await probeMount(template);
    if (found === undefined) return undefined;
    // A repair can install the launcher for namespaces, which only a new template uses.
    void template.stop();
    clock.callAfter(probeAgainMs, () => (this.#obstacle = undefined));
    return found.reason;
  }

  async #openCopy(spec: JobSpec, remotePart: RemotePart, firstPage: FirstPage): Promise<JobEnvironment> {
    const { folders } = this.context;
    const settings = await remotePart.readSettings();
    const revision = await remotePart.renew(firstPage?.then((page) => page?.raw));
    // The namespace of a mount counts its own processes, so this limit works without control groups.
    const processes = Math.min(this.context.limits.processes, spec.options.limits?.processes ?? Infinity);
    const own = await createOwnEnvironment(this.context, spec, settings);
    const { read, write, gpus = 0 } = spec.options;
    const binding: JobEnvironment['binding'] = {
      ...own.binding,
      // When the job stops sharing, its workers so far must get no further part.
      revision: this.#software.beginPart(spec.job, revision) ? 0 : revision + 1,
      launcher: remotePart.createLauncher(this.#createLaunch(spec, settings)),
      isWaiting: () => remotePart.isWaiting,
      grantFolders: (read ?? write) && (() => folders.grant(spec.job, { read, write })),
    };
    return {
      ...own,
      processLimits: lowerProcessLimit(own.processLimits ?? {}, 'NPROC', processes),
      script: withMountVariables(own.script, gpus > 0, settings),
      binding,
      remotePart,
      recover: () => remotePart.recover(),
    };
  }

  #createLaunch({ job, owner = '', language }: JobSpec, settings: RemoteSettings): LaunchInMount {
    return (source, ...start) =>
      new MountLauncher({
        template: this.context.template,
        settings,
        source,
        // The threads of a function can outlive its part, but a command waits for all its processes.
        keepsNames: language === 'command',
        joinSoftware: (plan) => this.#software.join({ job, owner, settings }, source, plan),
      }).launch(...start);
  }

  async #createPart(spec: JobSpec, assignment: Assignment, signal: AbortSignal): Promise<RemotePart> {
    const { clock, createLink } = this.context;
    const shared = { cache: await this.#openCache(), profiles: this.#profiles, owner: spec.owner ?? '' };
    const job = this.#jobs.get(spec.job) ?? new RemoteJob({ ...shared, clock, link: createLink(spec) });
    this.#jobs.set(spec.job, job);
    job.idleSince = undefined;
    return new RemotePart({ spec, assignment, job, signal });
  }

  #openCache(): Promise<ExtentCache> {
    return (this.#cache ??= this.context.openCache().catch(({ code }: NodeJS.ErrnoException) => {
      this.#cache = undefined;
      throw createRefusal(`it cannot open its cache (${code})`, 'Make room on its disk');
    }));
  }
}

/** The worker of a command replaces the variables with which the init of the mount has started it. */
function withMountVariables(
  script: JobEnvironment['script'],
  hasGpus: boolean,
  settings: RemoteSettings,
): JobEnvironment['script'] {
  const { workspace } = script;
  if (workspace?.variables === undefined) return script;
  return {
    ...script,
    workspace: { ...workspace, isRemote: true, variables: addMountVariables(workspace.variables, hasGpus, settings) },
  };
}
