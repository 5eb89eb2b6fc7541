import { NoClusterError, ProblemError } from '@das/api-client';
import type { Home } from '@das/cluster-home';
import { DasError, formatShellWords, getErrorMessage } from '@das/kernel';
import { type ErrorText, type FieldFlag, isLoopbackUrl, restoreTunnel, toCliError } from './core/cli-errors.js';
import { UsageError } from './core/parse.js';
import { OutputClosedError, OutputError } from './process-io.js';

/**
 * Exit codes. They are documented, so scripts may rely on them. `notRun` is used only by `das exec`: the command could not run, or it was
 * lost. `timeout` and `docker run` use the same number for their own errors. `refused` is only for service managers: the
 * credential of the node was revoked.
 */
export const exitCodes = {
  succeeded: 0,
  failed: 1,
  usage: 2,
  refused: 77,
  notRun: 125,
  hungUp: 129,
  cancelled: 130,
  brokenPipe: 141,
} as const;

const formatCommand = ({ path, named }: Home, command: string): string =>
  named ? `\`das --home ${formatShellWords([path])} ${command}\`` : `\`das ${command}\``;

const suggestRestart = (home: Home): string =>
  home.startedBy === 'join'
    ? `join the cluster again with ${formatCommand(home, 'join --detach')}`
    : `start it again with ${formatCommand(home, 'up')}`;

const suggestStatus = (home: Home): string => `${formatCommand(home, 'status')} shows the cause and the next step`;

/** Neither the options, the environment nor the home contain the address of a cluster. */
export function createClusterUnknownError(home: Home | undefined): NoClusterError {
  if (home?.isWorker === true)
    return new NoClusterError('this machine is a worker, which only runs items and has no API', {
      hint: 'run `das token create USER` on the first machine, and the printed `das login` here',
    });
  if (home?.isSupervised === true)
    return new NoClusterError(`the cluster of this machine is not ready; ${suggestStatus(home)}`);
  if (home?.startedBy === 'join')
    return new NoClusterError(
      `no cluster runs here, because the node of this machine is stopped; ${suggestRestart(home)}, or start a separate one with ${formatCommand(home, 'up')}`,
    );
  if (home?.named === true)
    return new NoClusterError(`no cluster runs in ${home.path}; start it with ${formatCommand(home, 'up')}`);
  if (home?.startedBy === 'up') return new NoClusterError(`no cluster runs on this machine; ${suggestRestart(home)}`);
  return new NoClusterError(
    'no cluster runs on this machine; start one with `das up` or `das run`, or set DAS_HOME or DAS_URL to use another one',
  );
}

/** No node has responded since the command started. `home` is the home that contains the addresses of the nodes. */
export function createClusterSilentError(urls: readonly string[], reason: string, home?: Home): NoClusterError {
  const where = `${urls.join(', ')} (${reason})`;
  if (home === undefined) {
    const tunnel = urls.some(isLoopbackUrl) ? `, or ${restoreTunnel}` : '';
    return new NoClusterError(`no cluster at ${where}; check the address in DAS_URL or --url${tunnel}`);
  }
  const next = home.isSupervised === true ? suggestStatus(home) : suggestRestart(home);
  return new NoClusterError(`the cluster of ${home.path} does not respond at ${where}; ${next}`);
}

/** The hint of an error after which the cluster may have created the job. */
export const mayBeRunningHint = 'the job may be running; check with `das jobs`';

/** A complete submission was sent, but its outcome is unknown. */
export const createUnansweredError = (url: string, reason: string): NoClusterError =>
  new NoClusterError(`${url} did not respond to the submission (${reason})`, { hint: mayBeRunningHint });

/** Stops the command with this exit code. Nothing more is printed. */
export class ExitError extends Error {
  constructor(readonly exitCode: number) {
    super(`exit ${exitCode}`);
  }
}

/** Status codes that mean that the request itself is invalid. */
const badRequest: ReadonlySet<number> = new Set([400, 413, 422]);

export function toExitCode(thrown: unknown): number {
  if (thrown instanceof ExitError) return thrown.exitCode;
  if (thrown instanceof OutputClosedError) return exitCodes.succeeded;
  if (thrown instanceof UsageError) return exitCodes.usage;
  if (thrown instanceof ProblemError && badRequest.has(thrown.problem.status)) return exitCodes.usage;
  return exitCodes.failed;
}

/** Returns the lines for standard error: `error: …`, then details and a hint. The lines never contain a stack trace. */
export function formatErrorAsText(thrown: unknown, own?: readonly FieldFlag[]): string[] {
  if (isSilent(thrown)) return [];
  const [detail, ...help] = listErrorLines(thrown, own);
  return [`error: ${detail}`, ...help.map((line) => `  ${line}`)];
}

/** Returns the message of an error, then its details and its hint. */
export function listErrorLines(thrown: unknown, own?: readonly FieldFlag[]): string[] {
  const { detail, field, expected, hint, line, text } = toCliError(toErrorText(thrown), own);
  const help = { field, expected, line, text, hint };
  const lines = Object.entries(help).filter(([, value]) => value !== undefined);
  return [detail, ...lines.map(([name, value]) => `${name}: ${String(value)}`)];
}

export const formatErrorAsJson = (thrown: unknown): string[] =>
  isSilent(thrown) ? [] : [JSON.stringify({ error: toErrorText(thrown) })];

const isSilent = (thrown: unknown): boolean => thrown instanceof ExitError || thrown instanceof OutputClosedError;

/** Collects the message and the details of an error. */
export function toErrorText(thrown: unknown): ErrorText {
  const detail = getErrorMessage(thrown);
  if (thrown instanceof ProblemError) return thrown.problem;
  if (thrown instanceof UsageError || thrown instanceof NoClusterError || thrown instanceof OutputError)
    return { detail, ...thrown.details };
  return thrown instanceof DasError && thrown.hint !== undefined ? { detail, hint: thrown.hint } : { detail };
}
