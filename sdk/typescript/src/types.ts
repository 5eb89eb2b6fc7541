import type { JobOptions, JobView, PoolJobOptionName, PoolOptionName } from '@das/contracts';
import type { ItemError } from './errors.js';

/** The default type of `params`. */
export type Params = Record<string, unknown>;

/**
 * A function that the nodes call for each item. It travels as its source text, so it cannot use variables or imports from outside its
 * body: pass values in `params`, and load packages with `await import()`. Items, `params` and results travel as JSON.
 */
export type MapFunction<Item, Result, P = Params> = (this: void, item: Item, params: P) => Result | Promise<Result>;

/**
 * The source text of a script that defines `map`, or a shell command with `{}` in place of the item, whose result is
 * `{ stdout, stderr, exitCode }`. It runs in a sandbox unless the call has `sandbox: false`, because a text can come from a stranger.
 */
export interface Script {
  readonly language: 'python' | 'javascript' | 'typescript' | 'command';
  readonly text: string;
  /** Further files by their relative paths, such as modules that the script imports. They appear read-only in its working directory. */
  readonly files?: Readonly<Record<string, string | Uint8Array>>;
}

/** The code that the nodes run: a function, a text, or the `file:` URL of a module that exports `map`. */
export type Code<Item, Result, P = Params> = MapFunction<Item, Result, P> | Script | URL;

/** `T` with `never` in place of each part that JSON changes or drops. A `Date` or a `Map` does not fit, because it has methods. */
export type Json<T> = unknown extends T
  ? T
  : T extends string | number | boolean | null
    ? T
    : T extends (...args: never) => unknown
      ? never
      : T extends readonly (infer Element)[]
        ? readonly Json<Element>[]
        : T extends object
          ? { [Key in keyof T]: Json<T[Key]> | undefined }
          : never;

/** A result as the caller gets it. A function that returns nothing has the result null. */
export type Received<Result> = Result extends void ? null : Result;

/** Rejects an argument unless `T` travels as JSON unchanged. The compiler shows the name of the property as the reason. */
export type RequireJson<T> = [T] extends [Json<T>]
  ? unknown
  : { readonly 'items, params and results must be plain JSON values': never };

/** {@link Code} whose items, results and `params` arrive with their declared types. */
export type JsonCode<Item, Result, P = Params> = Code<Item, Result, P> &
  RequireJson<Item> &
  RequireJson<Received<Result>> &
  RequireJson<P>;

/** How to reach a cluster. */
export interface ConnectOptions {
  /** The address of a node, or of several. Default in Node.js: `DAS_URL`, the cluster that runs on this machine, or the login. */
  readonly url?: string | readonly string[] | undefined;
  /** The token of the cluster. Default in Node.js: `DAS_TOKEN`, the file `DAS_TOKEN_FILE`, or the token of the local cluster or the login. */
  readonly token?: string | undefined;
  /** With false, the client never starts the cluster of this machine, and fails if it finds no running one. Default: false with `NODE_ENV=production`, and otherwise true. */
  readonly autoStart?: boolean | undefined;
  /** Whether the client also uses the other nodes of the cluster if one fails (default: true). Set it to false behind a proxy. */
  readonly discover?: boolean;
  /** Receives a sentence when the client switches to another node, waits for one, or prepares a host or a pool. */
  readonly onNote?: (message: string) => void;
  /** Receives what the cluster has to say about a job, such as the reason why a machine does not help. Default: `process.emitWarning`. */
  readonly onWarning?: (message: string) => void;
  /** Further machines that you can reach with `ssh`, in the form of `das run -S`, such as `lab1` or `4/ada@lab2`. They need no installation. */
  readonly hosts?: readonly string[] | undefined;
  /** The default of the option `sandbox` for functions and modules. */
  readonly sandbox?: boolean | undefined;
}

/** The options that decide where code runs, and which files and variables of this program it gets. */
export interface PlaceOptions {
  /**
   * With false, the code runs with the rights, files and environment variables of this program, which needs Linux and the command `das`.
   * With true, it runs in a sandbox on the nodes, and gets only its imports. Default: the policy of the cluster, and true for a text.
   */
  readonly sandbox?: boolean | undefined;
  /** Files and folders that other machines may read although they are private, such as `.env`. A sandbox gets a copy of them. */
  readonly include?: readonly string[] | undefined;
  /**
   * The only environment variables that the workers get, apart from basic ones such as `PATH`. Pass their names, an object with values,
   * or `'all'` for all variables of this program except those of its machine.
   * Without this option, a sandbox gets none. Other workers get all, and another machine takes part only after a decision on each one.
   * A pool fails if its code or a package reads another variable of this program. The value undefined withholds one on purpose.
   */
  readonly env?: 'all' | readonly string[] | Readonly<Record<string, string | undefined>> | undefined;
}

/** The limits that all calls and jobs of one tenant share. */
export type TenantLimits = NonNullable<JobOptions['perTenant']>;

/** The options of a pool. The options of a job among them apply to each job of the pool. */
export interface PoolOptions extends PlaceOptions, Pick<JobOptions, Exclude<PoolOptionName, 'perTenant'>> {
  /**
   * Number of times that a call is repeated after an error, a crash or a timeout (default: 0).
   * It also applies to the items of `submit`, whose default is 2 unless the pool has `network` or `write`.
   */
  readonly retries?: number;
  /** Maximum number of calls and items that start, such as `100/s`. All calls, jobs and replicas of the pool share it. */
  readonly rate?: string | undefined;
  /** The limits of each tenant. A function can give each its own, for example by its plan. It runs for each new job. */
  readonly perTenant?: TenantLimits | ((tenant: string) => TenantLimits) | undefined;
  /** Maximum number of workers (default: one for each slot of the cluster). */
  readonly concurrency?: number;
  /** Maximum number of unsettled calls (default: 100,000). Further calls fail with a `QueueFullError`. */
  readonly maxQueue?: number;
}

/** The option that aborts a call. */
export interface CallOptions {
  /** Lets the call fail at once with the reason of the signal. If the call has been sent to the cluster, it may still run to its end. */
  readonly signal?: AbortSignal | undefined;
}

/** The options of `Pool.with`. */
export interface PoolCallOptions extends CallOptions {
  /** The customer for whom the call runs. Tenants share the slots fairly, and the pool's `perTenant` limits each of them. */
  readonly tenant?: string | undefined;
}

/** The start of a delayed job. Give at most one of both. */
export interface StartTime {
  /** Time until the job starts (ms). */
  readonly delayMs?: number | undefined;
  /** Time at which the job starts, by the clock of the cluster. A text needs an offset, as in `2030-01-31T09:00:00+01:00`. */
  readonly startAt?: Date | string | undefined;
}

/** The options of `Pool.map`. */
export interface PoolMapOptions extends PoolCallOptions {
  /** With false, each result arrives as soon as it exists (default: true, the order of the items). */
  readonly ordered?: boolean | undefined;
  /** Maximum number of items that are read before their results are consumed (default: 10,000). */
  readonly readAhead?: number | undefined;
}

/** The option that makes a submission safe to repeat. */
export interface KeyOption {
  /**
   * Your name for the submission, such as the ID of an upload: 1 to 255 visible ASCII characters. While the cluster keeps the job, a
   * submission with the same key and `tenant` returns that job. It fails with `IDEMPOTENCY_KEY_CANCELLED` if that job was cancelled, and with
   * `IDEMPOTENCY_KEY_REUSED` if it differs from the first one. For the job of a pool,
   * only the pool, the function and the items must be the same, so the key also holds after a deployment.
   */
  readonly idempotencyKey?: string | undefined;
}

/** The options of `Job.retry`. */
export interface RetryOptions extends KeyOption, CallOptions {}

/** The options of `Pool.submit`. They take precedence over the options of the pool. Options for the workers, such as `env` and `limits`, belong to the pool. */
export interface PoolSubmitOptions
  extends KeyOption, StartTime, Pick<JobOptions, Exclude<PoolJobOptionName, keyof StartTime>> {
  /** Stops the submission, which then fails with the reason of the signal. It has no effect once `submit` has resolved. */
  readonly signal?: AbortSignal | undefined;
}

/** The option with which a function gets several items in one call. */
export interface BatchOption {
  /**
   * The function gets an array of up to this many items, and returns an array of the same length, or nothing. An element that is an
   * `Error` fails its item. A thrown error fails the batch, which runs again only with `retries`. The last retry runs each item alone.
   */
  readonly batchSize: number;
}

/** The options of a call whose function gets single items. */
export type Unbatched<Options> = Omit<Options, 'batchSize'>;

/** The item of a function that takes an array of items. */
export type BatchItem<Batch> = Batch extends readonly (infer Item)[] ? Item : never;

/** The result of one item, for a function that returns this for a batch. */
export type BatchResult<Returned> = Returned extends readonly (infer Element)[] ? Exclude<Element, Error> : undefined;

/** {@link JsonCode} for a job with `batchSize`. */
export type BatchCode<Item, Result, P = Params> = Code<Item[], readonly (Result | Error)[] | void, P> &
  RequireJson<Item> &
  RequireJson<Received<Result>> &
  RequireJson<P>;

/** The items of a job. */
export type Items<Item> = Iterable<Item> | AsyncIterable<Item>;

/** The options of starting a pool. */
export interface StartOptions {
  /** Maximum time to wait for the worker (ms, default: 30,000). The start then continues in the background. */
  readonly waitMs?: number | undefined;
}

/** The options of a readiness check. */
export interface ReadinessOptions {
  /** Time after which the status is `down` (ms, default: 1,000). */
  readonly timeoutMs?: number | undefined;
}

/** The result of a readiness check, in the format of the health indicators of `@nestjs/terminus`. */
export type Readiness<Key extends string = string> = Record<
  Key,
  { status: 'up' } | { status: 'down'; message: string }
>;

/** The options of closing a pool. */
export interface CloseOptions {
  /** Maximum time to wait for unsettled calls (ms, default: 30,000). Then they fail, and their workers are stopped. */
  readonly graceMs?: number;
}

/** The options of a job, and the values for its code. */
export interface SubmitOptions<P = Params>
  extends Omit<JobOptions, 'env' | keyof StartTime>, StartTime, PlaceOptions, KeyOption {
  /** The second argument of the function. */
  readonly params?: P;
  /** Stops the call, which then fails with the reason of the signal. `map` and `run` also cancel their job, unless it has an `idempotencyKey`. */
  readonly signal?: AbortSignal | undefined;
}

/** The options of `map` and `mapSettled`. They omit the options that need the complete input or a job that is kept. */
export interface MapOptions<P = Params> extends Omit<
  SubmitOptions<P>,
  'tolerate' | 'halt' | 'reuse' | 'resume' | 'sample' | 'keep' | 'idempotencyKey' | keyof StartTime
> {
  /** With false, each result arrives as soon as it exists (default: true, the order of the items). */
  readonly ordered?: boolean;
  /** Maximum number of items that are read before their results are consumed (default: 10,000). They also have at most about 64 MiB. */
  readonly readAhead?: number;
}

/** The outcome of one item, in the style of `Promise.allSettled`. `index` is its position in the input, from 0. */
export type Settled<Result> =
  | { readonly status: 'fulfilled'; readonly index: number; readonly value: Result }
  | { readonly status: 'rejected'; readonly index: number; readonly reason: ItemError };

/** The outcome of an item, together with the item. */
export type SettledItem<Item, Result> = Settled<Result> & { readonly item: Item };

/** How far a job is. */
export interface Progress {
  /** Number of items that have a result. */
  readonly done: number;
  readonly failed: number;
  /** Number of items so far. It grows while a script still splits its input. */
  readonly total: number;
  /** Estimate of the remaining time (ms). */
  readonly etaMs?: number | undefined;
}

/** A job as its handle shows it. Its state is `paused` while it waits for `resume`. */
export type JobStatus = Omit<JobView, 'state'> & { readonly state: JobView['state'] | 'paused' };

/** The progress of a job with its state. */
export interface JobProgress extends Progress {
  readonly state: JobStatus['state'];
  /** The reason for a wait or a failure, as a sentence. */
  readonly reason?: string | undefined;
}

/** A line that the code of a job has printed. */
export interface LogLine {
  /** The line as it was printed, without its line break. Only the values of `env` are masked. */
  readonly text: string;
  readonly stream: 'stdout' | 'stderr';
  readonly job: string;
  /** The items that a worker got together, one of which has printed the line. They count from 0, and `to` is excluded. */
  readonly items?: { readonly from: number; readonly to: number };
  /** Set if `items` is a single item. */
  readonly item?: number;
  /** The OpenTelemetry trace of the job. */
  readonly traceId: string | undefined;
  /** The ID of the node. */
  readonly node: string;
  /** By the clock of the node (ms since 1970). */
  readonly at: number;
}

/** The options of waiting for a job. If a callback throws, the wait fails with its error. */
export interface WaitOptions {
  /** Called while the job runs, and once more when it has ended. */
  readonly onProgress?: (progress: Progress) => void;
  /** Called for each line that the code prints. It begins with the node and the items, such as `[node-1 items 0-15]`. */
  readonly onLog?: (line: string) => void;
  readonly signal?: AbortSignal | undefined;
}
