import { withTimeout, startLimitMs } from '@das/kernel';
import { NotStartedError } from '@das/sandbox';
import { WorkerExitedError } from '../ports/errors.js';
import { type StartOptions, startWorker, withStartupError } from './start-worker.js';

/** The exit code of a worker that cannot start its interpreter, or has lost its connection to the executor. */
const startupFailed = 70;
/**
 * Error numbers in Python's messages about a file that can never be executed. They mean, in this order: file not found, not a program, no
 * permission, not a folder, too many links.
 */
const permanentErrors = [2, 8, 13, 20, 40].map((errno) => `[Errno ${errno}]`);
/** Texts of errors that are possibly temporary: the machine lacks a resource, or a file system does not respond. */
const temporaryErrors = [
  'MemoryError',
  'Cannot allocate memory',
  'Too many open files',
  'Resource temporarily unavailable',
  'Input/output error',
  'Stale file handle',
];

/**
 * Returns whether the next worker would fail to start in the same way. If the worker was killed or did not respond in time, the next one
 * can succeed.
 */
export function isPermanentStartFailure(error: unknown): error is NotStartedError {
  if (!(error instanceof NotStartedError && error.cause instanceof WorkerExitedError)) return false;
  const { code } = error.cause.exit;
  const hasReason = (texts: readonly string[]): boolean => texts.some((each) => error.reason.includes(each));
  return code !== null && !hasReason(temporaryErrors) && (code !== startupFailed || hasReason(permanentErrors));
}

/**
 * Tests whether workers can be started: starts one, waits for its reply and stops it.
 * @throws NotStartedError with the worker's last line of output; no process or folder of the worker is left.
 */
export async function probeWorker(options: StartOptions): Promise<void> {
  const worker = await startWorker(options);
  const onLate = (): Promise<never> => Promise.reject(new Error(`it did not respond within ${startLimitMs} ms`));
  try {
    await withStartupError(worker, () => withTimeout(options.clock, startLimitMs, checkReply(worker), onLate));
  } finally {
    worker.kill();
    await worker.gone;
  }
}

async function checkReply({ runtime }: Awaited<ReturnType<typeof startWorker>>): Promise<void> {
  await runtime.ready;
  await runtime.inspect({ language: 'python', filename: 'probe', text: '' });
}
