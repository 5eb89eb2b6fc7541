import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, fstatSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { startFields } from '@das/contracts';
import { type ClusterState, type Homes, createHome, readState, signalProcess } from '@das/cluster-home';
import { toIsoString, startLimitMs } from '@das/kernel';
import { CredentialError, formatProcessTitle, waitUntil } from '@das/platform/basics';
import { openLog } from '@das/embedded-servers';
import { type Context, withPrefix } from '../../context.js';
import { createDetachedStdio } from '../../detached-stdio.js';
import { ExitError, exitCodes, formatErrorAsText, toExitCode } from '../../errors.js';
import { listWaitingJobs } from '../../modes/waiting-jobs.js';
import { formatHomeCommand } from '../../output/cluster/command-lines.js';
import { printCluster } from '../../output/cluster/running-cluster.js';
import { type ProcessIo, ignoredSignalsVariable } from '../../process-io.js';
import type { StartOptions } from './up-options.js';

/** Starts this command again as a background process, and prints the cluster when it is ready. */
export async function startDetached(context: Context<StartOptions>, home: string): Promise<void> {
  const args = ['up', '--home', home, ...createFlags(context.options)];
  await printDetachedCluster(context, home, await startSupervisor(context, home, args));
  (await listWaitingJobs(context, false)).forEach((message) => context.note(message));
}

/** Starts `das join` again as a background process, and prints the node when it has joined. */
export async function joinDetached(context: Context<StartOptions>, homes: Homes): Promise<void> {
  const args = ['join', '--home', homes.up, ...createFlags(context.options)];
  const { nodes } = await startSupervisor(context, homes.join, args);
  const node = { home: homes.join, nodes };
  await printCluster(context, node, `joined; stop the node with ${formatDownCommand(context, homes.up)}`);
  (await listWaitingJobs(context, false)).forEach((message) => context.note(message));
}

const formatDownCommand = (context: Context, home: string): string => `\`${formatHomeCommand(context, home, 'down')}\``;

/**
 * Starts `das` with these arguments as a background process with its own session. Resolves when the cluster is ready.
 * @throws Error with the reason from the log; ExitError after an interrupt. No process is left then.
 */
export async function startSupervisor(context: Context, home: string, args: readonly string[]): Promise<ClusterState> {
  const { io } = context;
  const failed = args[0] === 'join' ? 'the node did not join' : 'the cluster did not start';
  const logFile = join(home, 'log', 'supervisor.log');
  createHome(home);
  const log = openLog(logFile);
  const logStart = fstatSync(log).size;
  const child = spawn(process.execPath, [io.program ?? '', ...args, '--supervised'], {
    argv0: formatProcessTitle('supervisor'),
    cwd: io.cwd,
    // This variable lists the signals that a process must ignore. It is removed for the child process, because `das down` stops that
    // process with a signal.
    env: { ...io.env, [ignoredSignalsVariable]: undefined },
    detached: true,
    stdio: createDetachedStdio('ignore', log),
  });
  closeSync(log);
  child.unref();
  const outcome = await waitForStart(child, home, context);
  if (outcome === 'interrupted') {
    context.say('stopped before the cluster was ready');
    throw new ExitError(exitCodes.cancelled);
  }
  if (outcome === 'late')
    throw new Error(
      `${failed} within ${detachedReadyMs / 1000} s, and was stopped: ${readStartError(logFile, logStart)}`,
    );
  const state = await readState(home);
  if (outcome === 'exited' || !state) throw new Error(`${failed}: ${readStartError(logFile, logStart)}`);
  return state;
}

/** Prints a cluster that runs in the background. */
export async function printDetachedCluster(
  context: Context<StartOptions>,
  home: string,
  state: ClusterState,
): Promise<void> {
  if (state.state === 'waiting') {
    const log = join(home, 'log', 'supervisor.log');
    return context.print(
      { home, waiting: true },
      `started, but not ready: it waits for the other server machines; see ${log}`,
    );
  }
  await printCluster(
    context,
    { home, tokenFile: state.tokenFile, nodes: state.nodes },
    `ready; stop it with ${formatDownCommand(context, home)}`,
  );
}

/** Returns the flags of the background process. It inherits the settings. This process has already added the saved values. */
function createFlags(options: StartOptions): string[] {
  const passed = startFields.filter(
    ({ name, scope }) => (scope === 'run' || scope === 'home') && options[name] !== undefined,
  );
  return ['--reset', ...passed.map(({ name, flag }) => `${flag}=${String(options[name])}`)];
}

const stamp = /^\S+Z {2}/gm;

/** Reads a log from the byte `from` on. Returns the last error message, without timestamps. */
function readStartError(logFile: string, from: number): string {
  const text = readFileSync(logFile).subarray(from).toString().replace(stamp, '').trimEnd();
  const error = text.lastIndexOf('error: ');
  return error < 0 ? `see ${logFile} for the reason` : text.slice(error + 'error: '.length);
}

/**
 * Runs the command in the background process of `--detach`. Adds a timestamp to each message and to the final error, because both are
 * written to a log.
 */
export async function runSupervised<Options extends StartOptions, T>(
  context: Context<Options>,
  work: (context: Context<Options>) => Promise<T>,
): Promise<T> {
  const stamped = withPrefix(context, () => `${toIsoString(context.clock.now())}  `);
  try {
    return await work(stamped);
  } catch (thrown) {
    formatErrorAsText(thrown).forEach(stamped.say);
    throw new ExitError(thrown instanceof CredentialError ? exitCodes.refused : toExitCode(thrown));
  }
}

/** Maximum time until a cluster in the background is ready (ms). The limits of its supervisor end earlier, and give a better reason. */
export const detachedReadyMs = startLimitMs + 60_000;
/**
 * Maximum time for stopping the cluster after an aborted start (ms). It is longer than the sum of the timeouts of the nodes, NATS and
 * Postgres.
 */
const stopWithinMs = 60_000;

/**
 * How a start in the background ended: the cluster is `ready`, its process has `exited`, the user `interrupted` the start, or the start
 * took too long (`late`). After `interrupted` and `late`, the process has been stopped.
 */
export type StartOutcome = 'ready' | 'exited' | 'interrupted' | 'late';

type Waiter = Pick<Context, 'clock' | 'say' | 'note'> & { readonly io: Pick<ProcessIo, 'onInterrupt'> };

/**
 * Waits until a supervisor reports that its cluster is ready, or that it waits for other server machines. After an interrupt or a timeout, stops the supervisor.
 * @throws Error if the supervisor does not stop.
 */
export async function waitForStart(child: ChildProcess, home: string, context: Waiter): Promise<StartOutcome> {
  const { io, clock } = context;
  let exited = false;
  let interrupted = false;
  child.once('exit', () => (exited = true));
  // The child process has its own session, so Ctrl-C in the terminal reaches only this process.
  const removeListener = io.onInterrupt(() => (interrupted = true));
  let notes = 0;
  const readStart = followStart(home, {
    note: (text) => {
      notes += 1;
      context.note(text);
    },
  });
  const isDone = async (): Promise<boolean> => exited || interrupted || isReady(child, await readStart());
  // Each new note is progress, as in a long migration.
  const wait = async (before: number): Promise<boolean> =>
    (await waitUntil(isDone, { clock, withinMs: detachedReadyMs })) || (notes > before && wait(notes));
  const isInTime = await wait(0).finally(removeListener);
  // The supervisor exits with this code if `das down` has stopped its start.
  if (exited) return child.exitCode === exitCodes.cancelled ? 'interrupted' : 'exited';
  if (isInTime && !interrupted) return 'ready';
  context.say('stopping …');
  if (child.pid !== undefined) signalProcess(child.pid, 'SIGTERM');
  if (await waitUntil(async () => exited, { clock, withinMs: stopWithinMs }))
    return interrupted ? 'interrupted' : 'late';
  throw new Error(`the cluster in ${home} (pid ${child.pid}) did not stop within ${stopWithinMs / 1000} s`);
}

/** Returns a function that reads the state of a starting cluster, and prints each new note about what the start waits for. */
export function followStart(home: string, { note }: Pick<Context, 'note'>): () => Promise<ClusterState | undefined> {
  let printed: string | undefined;
  return async () => {
    const state = await readState(home);
    if (state?.startNote !== undefined && state.startNote !== printed) note(state.startNote);
    printed = state?.startNote;
    return state;
  };
}

function isReady({ pid }: ChildProcess, state: ClusterState | undefined): boolean {
  return state?.supervisor.pid === pid && ['ready', 'waiting'].includes(state?.state ?? '');
}
