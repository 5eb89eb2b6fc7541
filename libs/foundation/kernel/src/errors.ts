/** Base class of errors. Each error has a code, says whether a retry may help, and can contain a hint for the user. */
export abstract class DasError extends Error {
  /** Stable code. docs/reference/errors.md lists the codes that the API returns. */
  abstract readonly code: string;
  /** Whether the same call may succeed later, without any change by the caller. */
  abstract readonly retryable: boolean;
  /** The next step for the user. */
  readonly hint: string | undefined;
  constructor(message: string, options?: { cause?: unknown; hint?: string | undefined }) {
    super(message, options?.cause === undefined ? undefined : { cause: options.cause });
    this.name = new.target.name;
    this.hint = options?.hint;
  }
}

/**
 * An object was told to change to a state that cannot follow its current state. The object keeps its state. The cause is a bug in the code,
 * so a retry does not help.
 */
export class InvalidTransitionError extends DasError {
  readonly code = 'KERNEL_INVALID_TRANSITION';
  readonly retryable = false;
  constructor(
    readonly from: string,
    readonly to: string,
    readonly causedBy: string,
  ) {
    super(`no transition from ${from} to ${to} (caused by ${causedBy})`);
  }
}

/** The arguments, the environment or the input of a program are invalid. `das` then exits with 2. */
export class UsageError extends Error {
  constructor(
    message: string,
    readonly details: { readonly field?: string; readonly expected?: string; readonly hint?: string } = {},
  ) {
    super(message);
    this.name = 'UsageError';
  }
}

/** Returns the message of any thrown value, without its stack. */
export function getErrorMessage(thrown: unknown): string {
  return thrown instanceof Error ? thrown.message : String(thrown);
}

/**
 * Call this function in the `default` branch of a `switch` over a union type. If a member of the union has no `case`, the code does not
 * compile.
 */
export function assertNever(value: never, what = 'kind'): never {
  throw new TypeError(`unexpected ${what}: ${JSON.stringify(value)}`);
}

/** Returns the result of `work`, or `fallback` if it throws. Use it only where every error has the same meaning, as in parsing a text. */
export function tryOr<T, Fallback>(work: () => T, fallback: Fallback): T | Fallback {
  try {
    return work();
  } catch {
    return fallback;
  }
}

/** Returns whether `work` resolves. Never rejects. */
export const succeeds = (work: Promise<unknown>): Promise<boolean> =>
  work.then(
    () => true,
    () => false,
  );

/** An argument for `catch`: returns undefined if a file does not exist. @throws all other errors. */
export function ignoreMissing(thrown: unknown): undefined {
  if ((thrown as { code?: string }).code !== 'ENOENT') throw thrown;
}
