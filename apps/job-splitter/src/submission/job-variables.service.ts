import { isDeepStrictEqual } from 'node:util';
import { Injectable } from '@nestjs/common';
import { type JobSpec, type Submission, type Variables, variableLimits, createFieldFault } from '@das/contracts';
import { containsToken } from '@das/kernel';
import { CommonSettings, type SecretBox, loadSecretBox, loadTokens } from '@das/platform';
import { StoreClient } from '@das/store-client';

/** The variables of a new job, in the forms that may be stored. */
interface SealedVariables {
  /** The option `env` without its values. */
  readonly names?: Record<string, null>;
  readonly sealedEnv?: string;
  /** Stands for the values in the digest of the submission. */
  readonly digest?: string;
}

type SealedJob = Pick<JobSpec, 'job' | 'sealedEnv'>;

const field = 'env';
const valueHint = 'give the value: --env NAME takes it from your shell, and a submission has "env": {"NAME": "value"}';

/** Encrypts the values of `env`, and copies them from earlier jobs. No other part of this service keeps a value. */
@Injectable()
export class JobVariablesService {
  readonly #box: SecretBox | undefined;
  readonly #tokens: readonly (string | undefined)[];

  constructor(
    settings: CommonSettings,
    private readonly store: StoreClient,
  ) {
    this.#box = loadSecretBox(settings);
    this.#tokens = Object.values(loadTokens(settings));
  }

  /** @throws Fault REQUEST_INVALID if a value is missing or has a token, the values are too large, or the cluster has no token; JOB_NOT_FOUND. */
  async seal(job: string, submission: Pick<Submission, 'env' | 'envFrom'>): Promise<SealedVariables> {
    const names = Object.keys(submission.env ?? {}).sort();
    if (names.length === 0) return {};
    if (this.#box === undefined)
      throw createFieldFault(field, 'the values cannot be encrypted, because the cluster has no token', {
        hint: 'set DAS_TOKEN_FILE to the same token for all services',
      });
    const text = JSON.stringify(await this.#completeValues(names, submission));
    if (Buffer.byteLength(text) > variableLimits.bytes)
      throw createFieldFault(field, `the variables have ${Buffer.byteLength(text)} bytes as JSON`, {
        expected: `at most ${variableLimits.bytes} bytes`,
      });
    return {
      names: Object.fromEntries(names.map((name) => [name, null])),
      sealedEnv: this.#box.seal(job, text),
      digest: this.#box.digest(text),
    };
  }

  /** Returns whether two jobs have the same variables with the same values. Values that cannot be decrypted count as different. */
  haveEqualValues(one: SealedJob, other: SealedJob): boolean {
    const values = this.#open(one);
    return values !== undefined && isDeepStrictEqual(values, this.#open(other));
  }

  async #completeValues(
    names: string[],
    { env = {}, envFrom }: Pick<Submission, 'env' | 'envFrom'>,
  ): Promise<Variables> {
    const copied = envFrom !== undefined && Object.values(env).includes(null) ? await this.#readValues(envFrom) : {};
    const values = names.map((name) => {
      const value = env[name] ?? (Object.hasOwn(copied, name) ? copied[name] : undefined);
      if (value === undefined) throw createFieldFault(field, `${name} has no value`, { hint: valueHint });
      if (containsToken(value, this.#tokens))
        throw createFieldFault(field, `${name} contains a token of the cluster, which no node may get`, {
          hint: 'omit this variable, or run the job without a sandbox on your machine',
        });
      return [name, value] as const;
    });
    return Object.fromEntries(values);
  }

  async #readValues(job: string): Promise<Variables> {
    const values = this.#open((await this.store.readJob(job)).record.spec);
    if (values !== undefined) return values;
    throw createFieldFault(field, `the values of job ${job} were encrypted with another token of the cluster`, {
      hint: 'give the values of all variables again, with --env',
    });
  }

  #open({ job, sealedEnv }: SealedJob): Variables | undefined {
    const text = sealedEnv === undefined ? '{}' : this.#box?.open(job, sealedEnv);
    return text === undefined ? undefined : (JSON.parse(text) as Variables);
  }
}

/** Variables that an interpreter or the dynamic linker reads when it starts. */
const startVariable =
  /^(LD_|PYTHON(PATH|HOME|HASHSEED|WARNINGS|OPTIMIZE|UTF8|IOENCODING)$|NODE_(OPTIONS|PATH|EXTRA_CA_CERTS)$)/;

/** Returns a note if a script has variables that come too late for its interpreter. */
export function describeLateVariables({ env = {}, command }: Submission): string[] {
  const late = command === undefined ? Object.keys(env).filter((name) => startVariable.test(name)) : [];
  if (late.length === 0) return [];
  return [
    `${late.join(', ')}: only programs that the script starts use this, because its interpreter starts before the job`,
  ];
}
