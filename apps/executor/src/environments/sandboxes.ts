import process from 'node:process';
import type { JobSpec } from '@das/contracts';
import type { JobId } from '@das/kernel';
import { createThreadEnvironment } from '@das/sandbox';
import type { FolderAccess } from '../folders/folder-access.js';
import type { ScriptVariables } from '../workers/script-variables.js';
import type { Environments, JobEnvironment } from './environment.js';

// A process can read its umask only by setting another one.
const nodeUmask = process.umask(0o077);
process.umask(nodeUmask);

/** Gives a sandbox job what its options request, and nothing else. */
export class Sandboxes implements Environments {
  constructor(
    private readonly variables: ScriptVariables,
    private readonly folders: Pick<FolderAccess, 'grant'>,
    /** Is called for each attempt if the sandbox lacks something that can change a result. */
    private readonly warn?: (job: JobId) => Promise<void> | undefined,
  ) {}

  async open(spec: JobSpec): Promise<JobEnvironment> {
    const { network = false, venv, cpus, read, write } = spec.options;
    await this.warn?.(spec.job);
    const { env, mask } = this.variables.open(spec);
    const grantFolders = (read ?? write) && (() => this.folders.grant(spec.job, { read, write }));
    return {
      binding: { network, venv, grantFolders },
      script: {
        env: { ...(cpus !== undefined && createThreadEnvironment(cpus)), ...env },
        ...(write !== undefined && { umask: nodeUmask }),
      },
      mask,
    };
  }
}
