import { DasError } from '@das/kernel';

/** No suitable Python interpreter was found. Nothing was started. */
export class InterpreterMissingError extends DasError {
  readonly code = 'EXECUTION_NO_PYTHON';
  readonly retryable = false;
  constructor(tried: ReadonlyArray<{ readonly path: string; readonly reason: string }>) {
    super(
      `found no Python 3.9 or newer that the script user can run: ${tried.map(({ path, reason }) => `${path}: ${reason}`).join('; ')}`,
      {
        hint: 'install Python (`das doctor` prints the command), or set DAS_PYTHON to the path of an interpreter',
      },
    );
  }
}

/**
 * A worker process could not be started. No process is left. The cause is possibly a temporary lack of resources, so a later try can
 * succeed.
 */
export class NotStartedError extends DasError {
  readonly code = 'EXECUTION_NOT_STARTED';
  readonly retryable = true;
  /** The reason in the words of the program that has failed, if it has given one. */
  readonly output: string | undefined;
  constructor(
    readonly reason: string,
    options?: ErrorOptions & { readonly output?: string | undefined },
  ) {
    super(`a worker process could not be started: ${reason}`, options);
    this.output = options?.output;
  }
}

/** No sandbox mode works, and the configuration does not permit scripts without a sandbox. Nothing was started. */
export class NoSandboxError extends DasError {
  readonly code = 'EXECUTION_NO_SANDBOX';
  readonly retryable = false;
  constructor(
    choice: string,
    readonly refused: readonly string[],
    readonly advice = 'install bubblewrap (`das doctor` prints the command)',
  ) {
    super(`no sandbox for scripts (DAS_SANDBOX=${choice}): ${refused.join('; ')}`, {
      hint: `${advice} (see docs/reference/security.md), or set DAS_SANDBOX=none to run scripts without a sandbox`,
    });
  }
}
