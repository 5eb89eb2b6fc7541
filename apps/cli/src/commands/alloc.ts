import { api } from '@das/contracts';
import { findSupervisor, readHomeCa, readHomeRecord, resolveEndpoint, resolveHomes } from '@das/cluster-home';
import { formatShellWords, getErrorMessage, parseInteger } from '@das/kernel';
import { createUuid, waitUntil } from '@das/platform/basics';
import {
  type Allocator,
  type SavedLedger,
  checkSbatchArguments,
  emptyLedger,
  failuresMax,
  listFailures,
  listSbatchArguments,
  readAllocators,
  readLedgers,
  runSlurm,
  saveAllocator,
} from '@das/slurm';
import { CliClient } from '../client/cli-client.js';
import type { Context, GlobalOptions } from '../context.js';
import { formatTable } from '../core/format.js';
import { UsageError, parseDuration, planLifetime } from '../core/parse.js';
import { isReachable } from '../output/cluster/command-lines.js';

type AddOptions = GlobalOptions &
  Readonly<Record<'timeLimit' | 'idleExit' | 'max' | 'backlog' | 'nodes', string>> &
  Readonly<Partial<Record<'drainTime' | 'setup', string>>>;

/** The next heartbeat tells the cluster that jobs can wait for nodes (ms). */
const announceMs = 5_000;

const elsewhereHint = 'allocators exist only on the machine of `das up`';

const getHome = ({ options, io }: Context): string => resolveHomes(options, io).up;

/** `das alloc add slurm`: saves an allocator, which the supervisor then runs. */
export async function addAllocator(context: Context<AddOptions>, _: string, all: readonly string[]): Promise<void> {
  const home = getHome(context);
  const allocator = parseAllocator(context, all.slice(1));
  const client = await connectToHome(context, home);
  const trial = ['--test-only', ...listSbatchArguments(home, allocator)];
  await runSlurm('sbatch', trial, context.io.env, '#!/bin/bash\n').catch((thrown: unknown) => {
    throw new UsageError(`Slurm refuses such an allocation: ${getErrorMessage(thrown)}`, {
      hint: 'check the arguments after --, and that `sbatch` works on this machine',
    });
  });
  await saveAllocator(home, allocator.id, allocator);
  const findRequester = async () => (await client.call(api.listNodes, {})).nodes.find((node) => node.requestsNodes);
  const requester = await waitUntil(findRequester, { clock: context.clock, withinMs: announceMs, everyMs: 200 });
  if (requester && requester.slots > 0 && !requester.drained)
    context.note('this machine runs scripts too; to prevent that, run `das down` and `DAS_SLOTS=0 das up --detach`');
  await context.print(allocator, `added the allocator ${allocator.id}; it requests nodes while jobs wait`);
}

function parseAllocator({ options, io, clock }: Context<AddOptions>, sbatchArguments: string[]): Allocator {
  const { idleExit, drainTime, timeLimit, setup = '' } = options;
  planLifetime(options);
  checkSbatchArguments(sbatchArguments, io.env);
  const minutes = parseDuration(timeLimit, '--time-limit') / 60_000;
  if (!Number.isInteger(minutes))
    throw new UsageError('Slurm counts whole minutes', { field: '--time-limit', expected: 'e.g. 30m or 4h' });
  const env = Object.entries(io.env).filter(([name, value]) => value && /^(PATH|SLURM_CONF\w*|SBATCH_\w+)$/.test(name));
  return {
    id: createUuid().slice(0, 6),
    max: parseInteger(options.max, '--max', 1),
    backlog: parseInteger(options.backlog, '--backlog', 1),
    nodes: parseInteger(options.nodes, '--nodes', 1),
    resumedAt: clock.now(),
    minutes,
    setup,
    folder: io.cwd,
    joinArguments: [`--idle-exit=${idleExit}`, ...(drainTime === undefined ? [] : [`--drain-time=${drainTime}`])],
    sbatchArguments,
    env: Object.fromEntries(env) as Allocator['env'],
  };
}

/** @throws UsageError unless `das up` runs in the home, and machines can join it. */
async function connectToHome(context: Context, home: string): Promise<CliClient> {
  const { io, clock } = context;
  const hint = 'run `das down` and `das up --bind ADDR --detach`, with an address that the compute nodes reach';
  const { up } = await readHomeRecord(home);
  if (up === undefined || (await findSupervisor(home)) === undefined)
    throw new UsageError(`allocators are part of \`das up\`, which does not run in ${home}`, { hint });
  const client = new CliClient(await resolveEndpoint({ home }, { cwd: io.cwd, env: {} }), clock);
  if ((await readHomeCa(home)) === undefined)
    throw new UsageError('this cluster has no authority, so machines cannot join it', { hint });
  if (!isReachable(up.options)) context.note(`only this machine can reach the cluster; ${hint}`);
  return client;
}

/** `das alloc list`: prints the allocators, their allocations and their problems. */
export async function printAllocators(context: Context): Promise<void> {
  const home = getHome(context);
  const [saved, ledgers, supervisor] = await Promise.all([
    readAllocators(home),
    readLedgers(home),
    findSupervisor(home),
  ]);
  if (supervisor === undefined && saved.length > 0) context.note('the cluster does not run, so nothing is requested');
  if (supervisor === undefined && saved.length === 0) context.note(elsewhereHint);
  const allocators = saved.map((one) => toView(one, ledgers.find(({ id }) => id === one.id) ?? emptyLedger));
  const allocations = ledgers.flatMap(({ id, allocations: own }) => own.map((one) => ({ ...one, allocator: id })));
  const tables = [
    formatTable(
      ['ALLOCATOR', 'STATE', 'MAX', 'BACKLOG', 'NODES', 'MINUTES', 'SBATCH'],
      allocators.map((one) => [one.id, one.state, one.max, one.backlog, one.nodes, one.minutes, one.sbatch]),
    ),
    allocations.length > 0 &&
      formatTable(
        ['SLURM JOB', 'ALLOCATOR', 'STATE', 'MACHINES OR REASON'],
        allocations.map(({ job, allocator, state, detail }) => [job, allocator, state, detail]),
      ),
    allocators.flatMap(({ id, problems }) => problems.map((text) => `${id}: ${text}`)).join('\n'),
  ];
  await context.print({ allocators, allocations }, tables.filter(Boolean).join('\n\n'));
}

function toView(allocator: Allocator, ledger: Omit<SavedLedger, 'id' | 'env'>) {
  const { id, max, backlog, nodes, minutes, sbatchArguments } = allocator;
  const failures = listFailures(ledger, allocator).map(({ reason }) => reason);
  const isPaused = failures.length >= failuresMax;
  const problems = [
    ...new Set(failures),
    ...(isPaused ? [`paused after ${failuresMax} failures in a row; \`das alloc resume ${id}\` tries again`] : []),
    ...ledger.waiting.flatMap(({ job, isUnfit }) =>
      isUnfit ? [`its nodes did not take job ${job}; \`das alloc resume ${id}\` tries again`] : [],
    ),
    ...(ledger.problem === undefined ? [] : [ledger.problem]),
  ];
  const state = isPaused ? 'paused' : 'active';
  return { id, state, max, backlog, nodes, minutes, sbatch: formatShellWords(sbatchArguments), problems };
}

/** `das alloc remove ID`. */
export async function removeAllocator(context: Context, id: string): Promise<void> {
  await findAllocator(context, id);
  await saveAllocator(getHome(context), id, undefined);
  const text = `removed ${id}; its queued allocations are cancelled, and its nodes stop when they are idle`;
  await context.print({ id }, text);
}

/** `das alloc resume ID`. */
export async function resumeAllocator(context: Context, id: string): Promise<void> {
  await saveAllocator(getHome(context), id, { ...(await findAllocator(context, id)), resumedAt: context.clock.now() });
  await context.print({ id }, `${id} requests nodes again`);
}

async function findAllocator(context: Context, id: string): Promise<Allocator> {
  const found = (await readAllocators(getHome(context))).find((one) => one.id === id);
  if (found) return found;
  throw new UsageError(`there is no allocator ${JSON.stringify(id)}`, {
    hint: `${elsewhereHint}; \`das alloc list\` shows their IDs`,
  });
}
