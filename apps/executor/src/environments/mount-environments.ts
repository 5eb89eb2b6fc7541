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
import { type LaunchInMount, MountPart } from '../remote/mount-part.js';
import type { FolderAccess } from '../folders/folder-access.js';
import type { Environments, FirstPage, JobEnvironment } from './environment.js';
import { type OwnContext, createOwnEnvironment } from './own-environments.js';
import type { RemoteJobs } from './remote-jobs.js';

export interface MountEnvironmentsContext extends OwnContext {
  readonly clock: Clock;
  readonly template: MountTemplate;
  readonly jobs: Pick<RemoteJobs, 'open'>;
  readonly folders: Pick<FolderAccess, 'grant'>;
}

/** A node that cannot create a FUSE mount tries again after this time (ms), so a repair needs no restart. */
const probeAgainMs = 10_000;

/** Runs jobs remotely: in a FUSE mount of the submitter's files (ADR 83). */
export class MountEnvironments implements Environments {
  readonly #software: SoftwareMounts;
  #obstacle: Promise<string | undefined> | undefined;

  constructor(private readonly context: MountEnvironmentsContext) {
    this.#software = new SoftwareMounts(context.template, context.clock);
  }

  async open(
    spec: JobSpec,
    assignment: Assignment,
    signal: AbortSignal,
    firstPage?: FirstPage,
  ): Promise<JobEnvironment> {
    const job = await this.context.jobs.open(spec);
    return this.#openMount(spec, new MountPart({ spec, assignment, job, signal }), firstPage);
  }

  /** Returns why this node cannot create a FUSE mount, or undefined if it can. */
  findObstacle(): Promise<string | undefined> {
    return (this.#obstacle ??= this.#probe());
  }

  /** Must be called when the node forgets a job. */
  release(job: JobId): void {
    this.#software.release(job);
  }

  /** Resolves when the FUSE servers of the software mounts have exited. */
  close(): Promise<void> {
    return this.#software.close();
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

  async #openMount(spec: JobSpec, remotePart: MountPart, firstPage: FirstPage): Promise<JobEnvironment> {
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
