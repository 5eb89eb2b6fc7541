import type { JobSpec } from '@das/contracts';
import { CommonSettings, ENVIRONMENT, type Env, loadSecretBox } from '@das/platform';
import { Inject, Injectable } from '@nestjs/common';
import { ExecutorSettings } from '../config.js';
import { type OpenedVariables, ScriptVariables } from './script-variables.js';

/** Holds the key with which this node decrypts the environment variables of jobs. */
@Injectable()
export class VariablesService {
  #variables: ScriptVariables | undefined;
  #clusterId: string | undefined;

  constructor(
    @Inject(ENVIRONMENT) private readonly env: Env,
    private readonly settings: ExecutorSettings,
    private readonly common: CommonSettings,
  ) {}

  /** Reads the key, and the variables that all jobs get. @throws StartError if one of these variables is not set. */
  load(): void {
    const box = loadSecretBox(this.common);
    this.#variables = new ScriptVariables(this.settings.DAS_SCRIPT_ENV, this.env, box);
    this.#clusterId = box?.clusterId;
  }

  /** Identifies the cluster by its key. Undefined if the node has no secret of its cluster. */
  get clusterId(): string | undefined {
    return this.#clusterId;
  }

  /** Returns the variables of a sandbox job. @throws the errors of {@link ScriptVariables.open}. */
  open(spec: JobSpec): OpenedVariables {
    if (this.#variables === undefined) throw new Error('the executor has not started');
    return this.#variables.open(spec);
  }
}
