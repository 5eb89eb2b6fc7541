/* The argument and the result of `Connection.launch`. Each call of `Das` that creates a job goes through it. */
import { type JobOptions, describeSurroundings, toSurroundingVariables } from '@das/contracts';
import type { CodeFacts } from './hints.js';
import type { WorkerGaps } from './pool/guards/guard-worker.js';
import { getTag } from './pool/records.js';
import type { Secrets } from './pool/secrets.js';
import { type Lines, createSubmission } from './submission.js';
import type { Code, PlaceOptions, Script, StartTime } from './types.js';

/** A script in CommonJS that this package writes. */
export interface GeneratedScript {
  /** The user's module that the script loads, and further packages that it loads from the folder of that module. */
  readonly module?: { readonly file: string; readonly packages: readonly string[] };
  /** The source of the user's function, if the script contains one. A sandbox gets what it imports. */
  readonly source?: string;
  /** `path` leads from the folder of the script to the module. */
  createText(path: string, gaps: WorkerGaps): string;
}

export interface Launch {
  readonly code: Code<never, unknown, never> | GeneratedScript;
  /** The options of the caller, and further fields of the submission. */
  readonly options: PlaceOptions &
    StartTime &
    Omit<JobOptions, 'env' | keyof StartTime> & {
      readonly params?: unknown;
      readonly input?: object;
      readonly idempotencyScope?: 'input';
      readonly unattended?: true;
    };
  readonly lines?: Lines | undefined;
  /** A detached job continues without this program, and the others end with it. Nothing remains of a session, so it has no `das retry`. */
  readonly lifetime: 'session' | 'attached' | 'detached';
  /** The caller's idempotency key. With it, the job can be an earlier one, on which others rely. */
  readonly key?: string | undefined;
  /** The ended workspace job of an equal launch. The new job runs its failed items, with the same files and variables. */
  readonly retryOf?: string;
  /** Set with `retryOf`. With these facts, `das` finds out whether the code has changed. */
  readonly continues?: { readonly job: string; readonly workspace: string; readonly hasResults: boolean };
  /** True if the caller shows the output of the job itself. */
  readonly isQuiet?: boolean;
}

/** A request that creates a job. */
export interface JobRequest {
  readonly body: object;
  /** The idempotency key. The default is a random one. */
  readonly key?: string | undefined;
  /** With the ID of an ended job, the body has only the changes for its retry. */
  readonly retryOf?: string | undefined;
  readonly headers?: Readonly<Record<string, string>>;
}

/** The arguments of calls, or items as JSON. Both can name paths. */
export type Grant = { readonly texts: readonly string[] } | { readonly items: readonly string[] };

/** A job that the cluster has accepted. */
export interface StartedJob {
  readonly id: string;
  readonly facts: CodeFacts;
  /** For the job of a pool: the values of the option `env`. */
  readonly secrets?: Secrets;
  /** For the job of a pool: returns whether its parent is no longer the job that this worker runs. */
  readonly hasFormerParent?: () => boolean;
  /** The headers of the requests that add items. */
  readonly headers: Readonly<Record<string, string>>;
  /** Permits other machines to use the paths that items name. Call it before the items are sent. Never fails. */
  grant(grant: Grant): Promise<void>;
  /** Call it when the job has ended or is cancelled, and at once for a detached job. Never fails. */
  finish(): Promise<void>;
}

/** For a job that needs nothing from this machine. */
export const toStartedJob = ({ id }: { readonly id: string }, facts: CodeFacts): StartedJob => ({
  id,
  facts,
  headers: {},
  grant: () => Promise.resolve(),
  finish: () => Promise.resolve(),
});

/**
 * Returns the job, unless the signal has aborted during its submission. A job with an idempotency key continues in that case.
 * @throws the reason of the signal, after cancelling the job.
 */
export async function abandonIfAborted(
  client: { abandon(job: string): Promise<void> },
  job: StartedJob,
  key: string | undefined,
  signal: AbortSignal,
): Promise<StartedJob> {
  if (!signal.aborted) return job;
  if (key === undefined) await client.abandon(job.id);
  await job.finish();
  throw signal.reason;
}

export const isUrl = (code: unknown): code is URL => getTag(code) === 'URL';

/** Data from outside has no methods, so it cannot pass for a generated script. */
export const isGenerated = (code: unknown): code is GeneratedScript =>
  typeof (code as Partial<GeneratedScript> | undefined)?.createText === 'function';

/** Returns true for code that is given as text, and for all that is no code. */
export const isText = (code: Launch['code']): code is Script =>
  typeof code !== 'function' && !isUrl(code) && !isGenerated(code);

/** Returns what the hints for errors need to know. */
export function describeCode({ code, options }: Pick<Launch, 'code' | 'options'>, isSandboxed: boolean): CodeFacts {
  const hasNoRetry = options.retries === 0;
  if (isText(code)) return { hasNoRetry };
  const common = { hasNoRetry, isSandboxed, hasNetwork: options.network };
  if (typeof code === 'function') return { functionGets: 'params', ...common };
  return { functionGets: isGenerated(code) && code.source !== undefined ? 'arguments' : undefined, ...common };
}

/** Returns the body of a submission that needs no file of this machine. @throws TypeError if the code or an option needs Node.js. */
export function toSandboxSubmission({ code, options: { sandbox, include, ...options }, lines }: Launch): object {
  if (isUrl(code) || isGenerated(code))
    throw new TypeError('only Node.js can send a module; pass a function or a text');
  if (sandbox === false || include !== undefined || Array.isArray(options.env) || typeof options.env === 'string')
    throw new TypeError('`sandbox: false`, `include` and an `env` without values need Node.js');
  const own = describeSurroundings(toSurroundingVariables(new Intl.DateTimeFormat().resolvedOptions()));
  return createSubmission({ ...own, ...options }, code, lines);
}
