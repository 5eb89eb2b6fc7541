// The types of the module that every worker offers to its script: `import das from 'das'`.
declare module 'das' {
  export interface LockOptions {
    /** The lock expires after this time (s). @default 30 */
    readonly ttl?: number;
    /** Maximum time to wait for the lock (s). @default 60 */
    readonly wait?: number;
    /** Stops the wait. */
    readonly signal?: AbortSignal;
  }

  export interface Lock {
    readonly name: string;
    /** The fencing token. Every later holder gets a higher one. */
    readonly fence: number;
    /** Restarts the time until the lock expires (s). @throws LockLost. */
    renew(ttl?: number): Promise<void>;
    release(): void;
  }

  /** The parameters of the job. */
  export const params: Readonly<Record<string, unknown>>;
  /**
   * The job of the current item. The items of small jobs overlap in a shared worker only if the script reads this value and the next ones
   * from the default export, as in `das.job`.
   */
  export const job: string;
  /** The option `context` of the job, or an empty object. */
  export const context: Readonly<Record<string, unknown>>;
  export const node: string;
  /** Null while the script is imported, like `attempt` and `traceparent`. */
  export const part: string | null;
  export const attempt: number | null;
  export const traceparent: string | null;
  /** True if the item may have run before, and may have had its effects. */
  export const isRepeat: boolean;
  /** Aborts when the attempt is cancelled. */
  export const signal: AbortSignal;

  /** The item fails, and is not tried again. */
  export class Fail extends Error {}
  /** The item fails, and is tried again after `after` seconds if it has retries left. With `pause`, its quota waits too, and no retry is used. */
  export class Retry extends Error {
    constructor(
      message?: string,
      options?: { readonly after?: number; readonly pause?: boolean; readonly cause?: unknown },
    );
    readonly after: number | undefined;
    readonly pause: boolean;
  }
  export class LockError extends Error {}
  export class LockTimeout extends LockError {}
  export class LockLost extends LockError {}
  export class ObjectError extends Error {}

  /** Returns whether the attempt was cancelled. */
  export function cancelled(): boolean;
  /** Prevents the timeout of a long item. `share` is a number from 0 to 1. */
  export function progress(share?: number): void;
  /** Returns the folder for the output files of the item. */
  export function outputDir(): string;

  /** Acquires a lock. With `use`, calls that function and then releases the lock. @throws LockTimeout, LockError. */
  export function lock(name: string, options?: LockOptions): Promise<Lock>;
  export function lock<Result>(name: string, use: (lock: Lock) => Result): Promise<Awaited<Result>>;
  export function lock<Result>(
    name: string,
    options: LockOptions,
    use: (lock: Lock) => Result,
  ): Promise<Awaited<Result>>;

  /** Stores bytes, or the file with this path, and returns the SHA-256. @throws ObjectError. */
  export function put(data: Uint8Array | string): Promise<string>;
  /** Returns the path of a read-only file with a stored object. It exists until the part ends. @throws ObjectError. */
  export function object(sha256: string): Promise<string>;

  /** Loads JavaScript or TypeScript by an absolute path or a file URL. Returns the namespace, or `module.exports` of CommonJS. */
  export function importModule<Exports = Record<string, unknown>>(
    file: string | { readonly href: string },
  ): Promise<Exports>;

  const das: Omit<typeof import('das'), 'default'>;
  export default das;
}
