import process from 'node:process';
import { type JobSpec, type Variables, formatList } from '@das/contracts';
import type { JobId } from '@das/kernel';
import { findShellProgram } from '@das/platform/basics';
import type { WorkspaceManifest } from '@das/local-workspaces';
import { Inject, Injectable } from '@nestjs/common';
import { LRUCache } from 'lru-cache';
import { MachineService } from './machine.service.js';
import { NotSharedError, createRefusal } from './manifest-checker.js';
import { MountEnvironments } from './mount-environments.js';

/** Far more jobs than have a part on one node at the same time. */
const decisionsMax = 4_096;

/** Decides how another host runs a job whose folder it shares over a network file system (ADR 30). */
@Injectable()
export class SharedStorage {
  /** A job keeps its decision. Otherwise a repaired mount would cut a running attempt off from its journal. */
  readonly #decisions = new LRUCache<JobId, Promise<void>>({ max: decisionsMax });

  constructor(
    @Inject(MachineService) private readonly host: Pick<MachineService, 'login'>,
    @Inject(MountEnvironments) private readonly mounts: Pick<MountEnvironments, 'findObstacle'>,
  ) {}

  /**
   * Resolves if the host works directly on the shared files.
   * @throws NotSharedError if it uses the mount, which has the programs of the submitter; NodeIncompatibleError if it lacks a program.
   */
  check(spec: JobSpec, manifest: WorkspaceManifest): Promise<void> {
    const decision = this.#decisions.get(spec.job) ?? this.#decide(spec, manifest);
    this.#decisions.set(spec.job, decision);
    return decision;
  }

  /** Returns the variables of the submitter. If the job permits the programs of hosts, the PATH of the login follows the submitter's. */
  extendPath({ variables, transfer }: WorkspaceManifest): Variables {
    const ofLogin = transfer && this.host.login?.variables['PATH'];
    return ofLogin ? { ...variables, PATH: [variables['PATH'], ofLogin].filter(Boolean).join(':') } : variables;
  }

  async #decide({ workspace }: JobSpec, manifest: WorkspaceManifest): Promise<void> {
    const { transfer, place, folder, programs = [] } = manifest;
    const mayMount = workspace?.mayRunRemotely === true && transfer?.when !== 'always' && place.arch === process.arch;
    if (this.host.login !== undefined && mayMount && (await this.mounts.findObstacle()) === undefined)
      throw new NotSharedError('it shares your files, but not your programs', { code: 'sharedStorage' });
    // Nothing can be undone on the real files, and a pipe hides the exit code of a missing program.
    const path = this.extendPath(manifest)['PATH'];
    const missing = programs.filter((name) => findShellProgram(name, folder, path) === undefined);
    if (missing.length === 0) return;
    const names = formatList(missing);
    throw createRefusal(
      `it shares your files, but lacks ${names}`,
      `To use this node, install ${names} on it`,
    ).annotate([{ code: 'sharedStorage' }]);
  }
}
