import { type Assignment, type JobSpec, hasTrait } from '@das/contracts';
import type { RemoteSettings } from '@das/contracts/file-protocol';
import type { Clock } from '@das/kernel';
import { CLOCK } from '@das/platform';
import { lowerProcessLimit } from '@das/local-workspaces';
import { SoftwareMounts, MountLauncher, MountTemplate, addMountVariables, probeMount } from '@das/mount';
import { Inject, Injectable } from '@nestjs/common';
import { type LaunchInMount, MountPart } from '../remote/mount-part.js';
import { RemoteJobs } from '../remote/remote-jobs.js';
import type { Environments, FirstPage, WorkspaceSetup } from './workspace-setup.js';
import { MachineService } from './machine.service.js';
import { createOwnEnvironment } from './own-environments.js';

/** A node that cannot create a FUSE mount tries again after this time (ms), so a repair needs no restart. */
const probeAgainMs = 10_000;

/** Runs jobs remotely: in a FUSE mount of the submitter's files (ADR 27). */
@Injectable()
export class MountEnvironments implements Environments {
  #mountTemplate: MountTemplate | undefined;
  #softwareMounts: SoftwareMounts | undefined;
  #obstacle: Promise<string | undefined> | undefined;

  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly host: MachineService,
    private readonly jobs: RemoteJobs,
  ) {
    jobs.watch((job) => this.#softwareMounts?.release(job));
  }

  /** The template starts its process with the first mount. */
  get #template(): MountTemplate {
    const { executor } = this.host;
    return (this.#mountTemplate ??= new MountTemplate(executor.python, executor.folders.scratch));
  }

  get #software(): SoftwareMounts {
    return (this.#softwareMounts ??= new SoftwareMounts(this.#template, this.clock));
  }

  async open(
    spec: JobSpec,
    assignment: Assignment,
    signal: AbortSignal,
    firstPage?: FirstPage,
  ): Promise<WorkspaceSetup> {
    const job = await this.jobs.open(spec);
    return this.#openMount(spec, new MountPart({ spec, assignment, job, signal }), firstPage);
  }

  /** Returns why this node cannot create a FUSE mount, or undefined if it can. */
  findObstacle(): Promise<string | undefined> {
    return (this.#obstacle ??= this.#probe());
  }

  /** Resolves when the FUSE servers of the software mounts have exited. */
  async close(): Promise<void> {
    await this.#softwareMounts?.close();
  }

  /** Must be called when all workers have exited. */
  async stopTemplate(): Promise<void> {
    await this.#mountTemplate?.stop();
  }

  async #probe(): Promise<string | undefined> {
    const template = this.#template;
    const found = await probeMount(template);
    if (found === undefined) return undefined;
    // A repair can install the launcher for namespaces, which only a new template uses.
    void template.stop();
    this.clock.callAfter(probeAgainMs, () => (this.#obstacle = undefined));
    return found.reason;
  }

  async #openMount(spec: JobSpec, remotePart: MountPart, firstPage: FirstPage): Promise<WorkspaceSetup> {
    const settings = await remotePart.readSettings();
    const revision = await remotePart.renew(firstPage?.then((page) => page?.raw));
    // The namespace of a mount counts its own processes, so this limit works without control groups.
    const processes = Math.min(this.host.limits.processes, spec.options.limits?.processes ?? Infinity);
    const own = await createOwnEnvironment(this.host, spec, settings);
    const { read, write, gpus = 0 } = spec.options;
    const binding: WorkspaceSetup['binding'] = {
      ...own.binding,
      // When the job stops sharing, its workers so far must get no further part.
      revision: this.#software.beginPart(spec.job, revision) ? 0 : revision + 1,
      launcher: remotePart.createLauncher(this.#createLaunch(spec, settings)),
      isWaiting: () => remotePart.isWaiting,
      grantFolders: (read ?? write) && (() => this.host.executor.grantFolders(spec.job, { read, write })),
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
        template: this.#template,
        settings,
        source,
        // The threads of a function can outlive its part, but a command waits for all its processes.
        keepsNames: hasTrait(language, 'endsWithItem'),
        joinSoftware: (plan) => this.#software.join({ job, owner, settings }, source, plan),
      }).launch(...start);
  }
}

/** The worker of a command replaces the variables with which the init of the mount has started it. */
function withMountVariables(
  script: WorkspaceSetup['script'],
  hasGpus: boolean,
  settings: RemoteSettings,
): WorkspaceSetup['script'] {
  const { ownEnvironment: own } = script;
  if (own?.variables === undefined) return script;
  return {
    ...script,
    ownEnvironment: { ...own, isRemote: true, variables: addMountVariables(own.variables, hasGpus, settings) },
  };
}
