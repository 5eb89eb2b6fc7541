import { type JobSpec, type Variables, annotateOption } from '@das/contracts';
import { SecretMask, noMask } from '@das/environments';
import { type Env, type SecretBox, StartError } from '@das/platform';
import { NodeIncompatibleError } from '@das/workers';

/** The environment variables that a script gets, and the mask that hides their values. */
export interface OpenedVariables {
  readonly env?: Variables;
  readonly mask: SecretMask;
}

/** Combines the variables of a job with the variables that this node passes to all jobs. */
export class ScriptVariables {
  readonly #ofNode: Variables;

  /** `names`: the variables of `env` that all jobs get. @throws StartError if one of them is not set. */
  constructor(
    names: readonly string[],
    env: Env,
    private readonly box: SecretBox | undefined,
  ) {
    const values = names.map((name) => {
      const value = env[name];
      if (value !== undefined) return [name, value] as const;
      throw new StartError(`the node must pass ${name} to jobs (--env), but this variable is not set`, {
        hint: `export ${name}, or start the node without it (--reset forgets the options of the last start)`,
      });
    });
    this.#ofNode = Object.fromEntries(values);
  }

  /** A variable of the job replaces one of the node. @throws NodeIncompatibleError if this node cannot decrypt the values. */
  open({ job, sealedEnv }: Pick<JobSpec, 'job' | 'sealedEnv'>): OpenedVariables {
    const text = sealedEnv === undefined ? '{}' : this.box?.open(job, sealedEnv);
    if (text === undefined)
      throw new NodeIncompatibleError(
        'NODE_NONE_FITS',
        'the variables of the job were not encrypted with the token of this node',
        'give all nodes the same token, and submit the job again with --env',
      ).annotate([annotateOption('env')]);
    const env = { ...this.#ofNode, ...(JSON.parse(text) as Variables) };
    const values = Object.values(env);
    return values.length === 0 ? { mask: noMask } : { env, mask: new SecretMask(values) };
  }
}
