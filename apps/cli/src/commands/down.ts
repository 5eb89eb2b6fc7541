import { findSupervisor, isAlive, readHomeRecord, readState, removeState, resolveHomes } from '@das/cluster-home';
import { finishItemsMs } from '@das/contracts';
import { waitUntil } from '@das/platform/basics';
import type { Context } from '../context.js';
import { listWaitingJobs } from '../modes/waiting-jobs.js';
import { type StopOptions, followStop, requestStop } from './stop-notes.js';
import { forgetIdleStop } from './up/idle-stop.js';

/**
 * Maximum time for stopping the cluster (ms). Hosts, nodes, NATS and Postgres stop one after the other, so this time is longer than the sum of
 * their timeouts. The first two wait for their running items.
 */
const downWithinMs = 105_000 + 2 * finishItemsMs;
/** A supervisor that has not reached its nodes after this time still waits for other machines (ms). */
const hostsMs = 5_000;

/**
 * `das down`: stops what `das up` and `das join` started in this home on this machine. Succeeds if nothing is running.
 * @throws HomeInUseError if nothing runs here, but the cluster of the home runs on another machine.
 */
export async function stopCluster(context: Context<StopOptions>): Promise<void> {
  const waiting = await listWaitingJobs(context, true);
  await stopHomes(context);
  waiting.forEach((message) => context.note(message));
}

async function stopHomes(context: Context<StopOptions>): Promise<void> {
  const homes = resolveHomes(context.options, context.io);
  const hasLeft = homes.join !== homes.up && (await stopSupervisor(context, homes.join));
  // If this machine has only joined, the cluster of a shared home runs elsewhere and continues.
  const isJoinedOnly = hasLeft && (await readState(homes.up)) === undefined;
  if (isJoinedOnly) return context.print({ home: homes.join, stopped: true }, `stopped the node in ${homes.join}`);
  const parts = hasLeft ? [`the node in ${homes.join}`] : [];
  if (await stopSupervisor(context, homes.up)) parts.push(`the ${await nameContent(homes.up)} in ${homes.up}`);
  const stopped = parts.length > 0;
  const text = stopped ? `stopped ${parts.join(' and ')}` : `no cluster runs in ${homes.up}`;
  await context.print({ home: homes.up, stopped }, text);
}

/** In a container, `das join` uses the same folder as `das up`. */
async function nameContent(home: string): Promise<'node' | 'cluster'> {
  const record = await readHomeRecord(home).catch(() => undefined);
  return record?.joined !== undefined && record.up === undefined ? 'node' : 'cluster';
}

/** Stops the supervisor of a home. Returns false if none runs, and then deletes the state that a killed one has left. */
export async function stopSupervisor(context: Context<StopOptions>, home: string): Promise<boolean> {
  const { clock, options } = context;
  const supervisor = await findSupervisor(home);
  // Otherwise, a running program could start a cluster again that had already stopped by itself.
  await forgetIdleStop(home);
  if (supervisor === undefined) {
    await removeState(home);
    return false;
  }
  requestStop(supervisor.pid, options);
  const printNotes = followStop(context, 'das down');
  let hostsAt = clock.monotonic() + hostsMs;
  const hasStopped = async (): Promise<boolean> => {
    const { state, nodes = [] } = (await readState(home).catch(() => undefined)) ?? {};
    printNotes(nodes);
    if (state === 'ready' && clock.monotonic() >= hostsAt) {
      context.note(
        'the cluster waits for its hosts, which finish their running items; `das down --now` interrupts them',
      );
      hostsAt = Number.POSITIVE_INFINITY;
    }
    return !(await isAlive(supervisor));
  };
  if (await waitUntil(hasStopped, { clock, withinMs: downWithinMs })) return true;
  throw new Error(`the cluster in ${home} (pid ${supervisor.pid}) did not stop within ${downWithinMs / 1000} s`);
}
