import type { ChildProcess } from 'node:child_process';
import type { Clock } from '@das/kernel';
import { waitUntil, readState, signalProcess } from '@das/supervisor';
import type { ProcessIo } from '../../process-io.js';

/** Maximum time until a cluster in the background is ready (ms). After this time, the start is aborted. */
export const detachedReadyMs = 120_000;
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

interface Context {
  readonly io: Pick<ProcessIo, 'onInterrupt'>;
  readonly say: (line: string) => void;
  readonly clock: Clock;
}

/**
 * Waits until a supervisor reports that its cluster is ready, or that it waits for other server machines. After an interrupt or a timeout, stops the supervisor.
 * @throws Error if the supervisor does not stop.
 */
export async function waitForStart(child: ChildProcess, home: string, context: Context): Promise<StartOutcome> {
  const { io, clock } = context;
  let [exited, interrupted] = [false, false];
  child.once('exit', () => (exited = true));
  // The child process has its own session, so Ctrl-C in the terminal reaches only this process.
  const removeListener = io.onInterrupt(() => (interrupted = true));
  const isDone = async (): Promise<boolean> => exited || interrupted || (await isReady(child, home));
  const isInTime = await waitUntil(isDone, { clock, withinMs: detachedReadyMs }).finally(removeListener);
  if (exited) return 'exited';
  if (isInTime && !interrupted) return 'ready';
  context.say('stopping …');
  if (child.pid !== undefined) signalProcess(child.pid, 'SIGTERM');
  if (await waitUntil(async () => exited, { clock, withinMs: stopWithinMs }))
    return interrupted ? 'interrupted' : 'late';
  throw new Error(`the cluster in ${home} (pid ${child.pid}) did not stop within ${stopWithinMs / 1000} s`);
}

async function isReady({ pid }: ChildProcess, home: string): Promise<boolean> {
  const state = await readState(home);
  return state?.supervisor.pid === pid && ['ready', 'waiting'].includes(state?.state ?? '');
}
