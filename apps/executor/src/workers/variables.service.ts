import { type JobSpec, type Variables, annotateOption } from '@das/contracts';
import { SecretMask, listMaskedNames, noMask } from '@das/environments';
import { CommonSettings, ENVIRONMENT, type Env, type SecretBox, StartError, loadSecretBox } from '@das/platform';
import { NodeIncompatibleError } from '@das/workers';
import { Inject, Injectable } from '@nestjs/common';
import { ExecutorSettings } from '../config.js';

/** Combines the variables of a job, which it decrypts, with the variables that this node passes to all jobs. */
@Injectable()
export class VariablesService {
  #ofNode: Variables = {};
  #box: SecretBox | undefined;

  constructor(
    @Inject(ENVIRONMENT) private readonly env: Env,
    private readonly settings: ExecutorSettings,
    private readonly common: CommonSettings,
  ) {}

  /** Reads the key, and the variables that all jobs get. @throws StartError if one of these variables is not set. */
  load(): void {
    this.#box = loadSecretBox(this.common);
    const values = this.settings.DAS_SCRIPT_ENV.map((name) => {
      const value = this.env[name];
      if (value !== undefined) return [name, value] as const;
      throw new StartError(`the node must pass ${name} to jobs (--env), but this variable is not set`, {
        hint: `export ${name}, or start the node without it (--reset forgets the options of the last start)`,
      });
    });
    this.#ofNode = Object.fromEntries(values);
  }

  /** Identifies the cluster by its key. Undefined if the node has no secret of its cluster. */
  get clusterId(): string | undefined {
    return this.#box?.clusterId;
  }

  /**
   * Returns the variables of a sandboxed job, and the mask that hides their values. A variable of the job replaces one of the node.
   * @throws NodeIncompatibleError if this node cannot decrypt the values.
   */
  open({ job, sealedEnv }: Pick<JobSpec, 'job' | 'sealedEnv'>): { env?: Variables; mask: SecretMask } {
    const text = sealedEnv === undefined ? '{}' : this.#box?.open(job, sealedEnv);
    if (text === undefined)
      throw new NodeIncompatibleError(
        'NODE_NONE_FITS',
        'the variables of the job were not encrypted with the token of this node',
        'give all nodes the same token, and submit the job again with --env',
      ).annotate([annotateOption('env')]);
    const env = { ...this.#ofNode, ...(JSON.parse(text) as Variables) };
    if (Object.keys(env).length === 0) return { mask: noMask };
    const secrets = listMaskedNames(env).map((name) => env[name]!);
    return { env, mask: secrets.length === 0 ? noMask : new SecretMask(secrets) };
  }
}
