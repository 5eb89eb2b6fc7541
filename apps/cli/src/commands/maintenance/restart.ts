import { spawnSync } from 'node:child_process';
import { readlinkSync } from 'node:fs';
import { join } from 'node:path';
import { api, finishItemsMs } from '@das/contracts';
import { type ClusterState, findSupervisor, isAlive, readState, resolveHome } from '@das/cluster-home';
import { waitUntil } from '@das/platform/basics';
import { readLastLine } from '@das/embedded-servers';
import { startLimitMs, tryOr } from '@das/kernel';
import type { Context } from '../../context.js';
import { UsageError } from '../../core/parse.js';
import { type StopOptions, followStop, requestStop } from '../stop-notes.js';

type Node = ClusterState['nodes'][number];

/** Maximum time for a node to stop and to become ready again (ms). It is longer than the sum of the supervisor's limits. */
const restartWithinMs = finishItemsMs + startLimitMs + 30_000;
/** The supervisor repeats a failed start. After this number of failures, the command no longer waits. */
const failedStartsMax = 2;

/** `das cluster restart`: stops the nodes of the home with a signal. Their supervisor starts them again. */
export async function restartNodes(context: Context<StopOptions & { rolling?: boolean }>): Promise<void> {
  const { options, io } = context;
  const home = resolveHome(options, io);
  const state = (await findSupervisor(home)) && (await readState(home));
  if (state === undefined)
    throw new UsageError(`no node runs in ${home}`, {
      hint: 'run the command on the machine of the nodes, or start them with `das up` or `das join`',
    });
  if (state.state !== 'ready')
    throw new UsageError(`the nodes in ${home} are ${state.state}, so they cannot be restarted`, {
      hint: '`das status` shows the reason',
    });
  checkRuntime(state.supervisor.pid, io.program ?? '');
  const restarted: string[] = [];
  const restart = async (name: string): Promise<void> => {
    await restartNode(context, home, name);
    restarted.push(name);
    context.note(`${name} is ready again`);
  };
  if (options.rolling !== true) await Promise.all(state.nodes.map(({ name }) => restart(name)));
  while (restarted.length < state.nodes.length) await restart(await chooseNext(context, home, restarted));
  await context.print({ home, restarted }, `restarted ${restarted.join(', ')}`);
}

/** The supervisor starts the nodes with its own path of Node.js. If that cannot run this version, they would stop and stay down. */
function checkRuntime(supervisor: number, program: string): void {
  const runtime = tryOr(() => readlinkSync(`/proc/${supervisor}/exe`).replace(/ \(deleted\)$/, ''), process.execPath);
  if (runtime === process.execPath) return;
  const { status, stderr, error } = spawnSync(runtime, [program, '--version'], {
    encoding: 'utf8',
    timeout: startLimitMs,
  });
  if (status === 0) return;
  const cause = error?.message ?? /(?<=^error: ).*/m.exec(stderr)?.[0] ?? `exit code ${status}`;
  throw new UsageError(`the nodes were started with ${runtime}, which cannot run this version: ${cause}`, {
    hint: 'run `das down`, and start them with your original command; for a service, run `das service install` again',
  });
}

const readNodes = async (home: string): Promise<Node[]> => (await readState(home))?.nodes ?? [];

/** Asks for the leader before each step, because a restarted node can win an election. */
async function chooseNext(context: Context, home: string, restarted: readonly string[]): Promise<string> {
  const nodes = await readNodes(home);
  const down = nodes.find(({ state }) => state !== 'ready');
  if (down) throw createNotReadyError(home, down.name);
  const left = nodes.map(({ name }) => name).filter((name) => !restarted.includes(name));
  const { leader } = left.length > 1 ? await (await context.createClient()).call(api.getLeader, {}) : {};
  const next = left.find((name) => name !== leader);
  if (next === undefined) throw new Error(`the cluster in ${home} has stopped`);
  return next;
}

async function restartNode(context: Context<StopOptions>, home: string, name: string): Promise<void> {
  const { clock, options } = context;
  const printNotes = followStop(context, 'das cluster restart');
  const find = async () => (await readNodes(home)).find((node) => node.name === name);
  const old = (await find())?.process;
  if (old && (await isAlive(old))) requestStop(old.pid, options);
  const started = new Set<number>();
  const isBack = async (): Promise<boolean> => {
    const node = await find();
    if (node === undefined) throw new Error(`the cluster in ${home} has stopped`);
    printNotes([node]);
    const pid = node.process?.pid;
    if (pid !== undefined && pid !== old?.pid) started.add(pid);
    if (node.state === 'ready') return pid !== undefined && pid !== old?.pid;
    if (started.size > failedStartsMax) throw createNotReadyError(home, name, findFailure(home, name));
    return false;
  };
  if (!(await waitUntil(isBack, { clock, withinMs: restartWithinMs }))) throw createNotReadyError(home, name);
}

/** Returns the error with which the node has last exited. */
function findFailure(home: string, name: string): string | undefined {
  const start = 'error: ';
  return readLastLine(join(home, 'log', `${name}.log`), start)?.slice(start.length);
}

function createNotReadyError(home: string, name: string, reason?: string): Error {
  const detail = reason ?? `see ${join(home, 'log', `${name}.log`)}`;
  return new Error(`${name} is not ready, so no further node is restarted; ${detail}`);
}
