import process from 'node:process';
import { type JobSpec, canHaveEffects, confinesWorkers, findNodeLocale, hasTrait } from '@das/contracts';
import type { NodeId } from '@das/kernel';
import { NODE_ID } from '@das/platform';
import { createThreadEnvironment } from '@das/sandbox';
import { Inject, Injectable } from '@nestjs/common';
import { JobLogsService } from '../output/job-logs.service.js';
import { type WorkerSetup, listMaskedNames, nameMaskedVariables } from '@das/environments';
import { VariablesService } from '../workers/variables.service.js';
import { WorkersService } from '../workers/workers.service.js';
import { Surroundings } from './surroundings.js';
import { findWorkerKey } from './worker-key.js';

// A process can read its umask only by setting another one.
const nodeUmask = process.umask(0o077);
process.umask(nodeUmask);

/** Gives a sandbox job what its options request, and nothing else. */
@Injectable()
export class Sandboxes {
  readonly #surroundings = new Surroundings();

  constructor(
    @Inject(NODE_ID) private readonly node: NodeId,
    private readonly variables: VariablesService,
    private readonly workers: WorkersService,
    private readonly logs: JobLogsService,
  ) {}

  /** Returns whether the sandbox of a job lets it change anything outside. */
  permitsEffects(spec: JobSpec): boolean {
    const { sandbox, sharesWritable } = this.workers;
    return canHaveEffects(spec, confinesWorkers({ sandbox: sandbox.layer, sharesWritable }));
  }

  async open(spec: JobSpec): Promise<WorkerSetup> {
    const { network = false, venv, cpus, read, write } = spec.options;
    const { sandbox, sandboxWarning, folders } = this.workers;
    if (sandbox.refusal) throw sandbox.refusal;
    // The job must know about this, because it can change a result.
    if (sandbox.lacksProc) await this.logs.note(spec.job, 'proc', `on ${this.node}, ${sandboxWarning}`);
    const { env: explicit = {}, mask } = this.variables.open(spec);
    const env = { ...(await this.#surroundings.fit(spec, explicit)), ...explicit };
    const masked = spec.command === undefined && nameMaskedVariables(listMaskedNames(explicit));
    // Node.js reads its locale only at its start.
    const LANG = hasTrait(spec.language, 'runsInNode') ? findNodeLocale(env) : undefined;
    const startVariables = LANG === undefined ? undefined : { LANG };
    const grantFolders = (read ?? write) && (() => folders.grant(spec.job, { read, write }));
    return {
      binding: { network, venv, grantFolders, startVariables, key: await findWorkerKey(spec) },
      script: {
        env: { ...(cpus !== undefined && createThreadEnvironment(cpus)), ...env, ...masked },
        ...(write !== undefined && { umask: nodeUmask }),
      },
      mask,
    };
  }
}
