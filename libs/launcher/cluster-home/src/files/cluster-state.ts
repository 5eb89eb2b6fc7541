import { existsSync } from 'node:fs';
import { access, link, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { localReportSchema, nodeIdSchema } from '@das/contracts';
import { type Clock, tryOr } from '@das/kernel';
import { StartError, createId, waitUntil } from '@das/platform/basics';
import { z } from 'zod';
import { checkHome, createHome, createHomeUnreadableError, isHomeLocked, isMissing, lockHome } from './home-access.js';
import {
  identifyMachine,
  isOtherMachine,
  isSameBoot,
  linkHostFolders,
  machineSchema,
  sharesProcesses,
} from './machine.js';
import { type ProcessIdentity, identify, isAlive, signalProcess } from '../processes/process-identity.js';
import { type ServerName, serverNames } from '../processes/server-kinds.js';

const identitySchema = z.object({ pid: z.number().int(), started: z.string() });
const serverSchema = z.object({
  url: z.string().describe('without user and password'),
  process: identitySchema.optional(),
  logFile: z.string().optional().describe('only if the supervisor runs this server'),
});
const serverFields = Object.fromEntries(serverNames.map((name) => [name, serverSchema.optional()]));

/**
 * The content of `<home>/cluster.json`: the processes of the cluster that uses this home folder. The commands of `das` and the next start
 * of the cluster read this file. It contains no secret.
 */
const clusterStateSchema = z.object({
  version: z.literal(1),
  state: z.enum(['starting', 'waiting', 'ready', 'stopping']).describe('waiting: for other server machines'),
  supervisor: identitySchema,
  /** The step that a slow start waits for. */
  startNote: z.string().optional(),
  tokenFile: z.string(),
  isLoopback: z.boolean().optional().describe('a loopback cluster, whose own clients use no TLS'),
  omittedServices: z.array(z.string()).optional().describe('the services that DAS_NODE_SERVICES leaves out'),
  ...(serverFields as Record<ServerName, z.ZodOptional<typeof serverSchema>>),
  nodes: z.array(
    z.object({
      name: nodeIdSchema,
      rest: z.string().optional(),
      localRest: z.string().optional().describe('the same API on loopback'),
      state: z.enum(['starting', 'ready', 'down', 'stopped']),
      process: identitySchema.optional(),
      services: z.array(z.object({ name: z.string(), process: identitySchema.optional() })).optional(),
      fault: z.string().optional().describe('why the last start has failed'),
      report: localReportSchema.optional(),
    }),
  ),
});
export type ClusterState = z.infer<typeof clusterStateSchema>;
const storedStateSchema = clusterStateSchema.extend({ machine: machineSchema });

/** If a supervisor was killed, its remaining processes get this time to exit by themselves (ms). After that, they are killed. */
const leftoversMs = 5_000;

/** A cluster already runs in this home folder, or may run there. The folder is unchanged. */
export class HomeInUseError extends StartError {}

const createRunningError = (home: string, pid?: number): HomeInUseError =>
  new HomeInUseError(`a cluster already runs in ${home}${pid === undefined ? '' : ` (pid ${pid})`}`, {
    hint: 'stop it with `das down`, or choose another --home',
  });

export const getStateFile = (home: string): string => join(home, 'cluster.json');
export const getTokenFile = (home: string): string => join(home, 'token');
/** The file with the settings of a node. It exists while the node runs without some of its services. */
export const getSettingsFile = (home: string, node: string): string => join(home, `${node}.env`);

async function readStoredState(home: string): Promise<z.infer<typeof storedStateSchema> | undefined> {
  const text = await readFile(getStateFile(home), 'utf8').catch((thrown: unknown) => {
    if (isMissing(thrown)) return undefined;
    throw createHomeUnreadableError(getStateFile(home), thrown);
  });
  return tryOr(() => storedStateSchema.parse(JSON.parse(text ?? '')), undefined);
}

/**
 * Returns the recorded state of the cluster. Returns undefined if there is no valid state. Also returns undefined if the state comes from
 * another machine or from before a reboot, because its process IDs and ports can then belong to other programs. So undefined does not mean
 * that no cluster runs: see {@link checkNotElsewhere}.
 * @throws HomeAccessError if the file exists but this user cannot read it. It is then unknown whether a cluster runs.
 */
export async function readState(home: string): Promise<ClusterState | undefined> {
  const state = await readStoredState(home);
  return state && isSameBoot(state.machine, identifyMachine()) ? state : undefined;
}

/**
 * Checks that no cluster uses the home on another machine or in another container, where this process cannot see it.
 * @throws HomeInUseError, HomeAccessError.
 */
export async function checkNotElsewhere(home: string): Promise<void> {
  const there = (await readStoredState(home))?.machine;
  const here = identifyMachine();
  if (there === undefined || sharesProcesses(there, here)) return;
  const place = `${there.container === undefined ? 'on the machine' : 'in the container'} ${there.host}`;
  const hint = `run the command ${place}, add this machine with \`das join\`, or choose another --home`;
  if (isHomeLocked(home)) throw new HomeInUseError(`the cluster of ${home} runs ${place}`, { hint });
  // A free lock proves nothing about another machine, because some network file systems lock files only within one machine.
  if (isOtherMachine(there, here))
    throw new HomeInUseError(`the cluster of ${home} was started ${place}, and has not been stopped`, {
      hint: `${hint}. If you are sure that it no longer runs there, delete ${getStateFile(home)}`,
    });
}

/**
 * Returns the supervisor that runs in the home, if there is one.
 * @throws HomeInUseError if it runs on another machine or in another container; HomeAccessError.
 */
export async function findSupervisor(home: string): Promise<ProcessIdentity | undefined> {
  await checkNotElsewhere(home);
  const supervisor = (await readVisibleState(home))?.supervisor;
  return supervisor && (await isAlive(supervisor)) ? supervisor : undefined;
}

/** Returns the addresses of the nodes that run in the home now. The state of a killed cluster remains in the file, but does not count. */
export async function listRunningUrls(home: string): Promise<string[]> {
  const state = await readStoredState(home);
  const here = identifyMachine();
  if (state === undefined || !isSameBoot(state.machine, here)) return [];
  const isRunning = async ({ process }: ClusterState['nodes'][number]): Promise<boolean> =>
    sharesProcesses(state.machine, here) ? process !== undefined && isAlive(process) : isHomeLocked(home);
  const ready = state.nodes.filter((node) => node.state === 'ready');
  return (await Promise.all(ready.map(async (node) => ((await isRunning(node)) && node.rest) || []))).flat();
}

/** Returns the process ID of each running node by its address. Omits the nodes of another container, whose IDs mean nothing here. */
export async function listRunningProcesses(home: string): Promise<Record<string, number>> {
  const state = await readVisibleState(home);
  const urls = await listRunningUrls(home);
  const entries = (state?.nodes ?? []).flatMap(({ rest = '', process }) =>
    process && urls.includes(rest) ? [[rest, process.pid] as const] : [],
  );
  return Object.fromEntries(entries);
}

/** Returns the state only if its process IDs are valid in this process. */
async function readVisibleState(home: string): Promise<ClusterState | undefined> {
  const state = await readStoredState(home);
  return state && sharesProcesses(state.machine, identifyMachine()) ? state : undefined;
}

/** Checks that no cluster runs in the home, on any machine. @throws HomeInUseError, HomeAccessError. */
export async function checkHomeIsFree(home: string): Promise<void> {
  const supervisor = await findSupervisor(home);
  if (supervisor) throw createRunningError(home, supervisor.pid);
}

/** Replaces the state atomically: readers see either the old or the new state. */
export async function writeState(home: string, state: ClusterState): Promise<void> {
  const fresh = await writeAside(home, state);
  await rename(fresh, getStateFile(home));
}

/**
 * Writes the state again if its file was deleted, for example by a program that cleans temporary folders. If the file exists, it is not
 * changed, because it may belong to another cluster.
 */
export async function restoreState(home: string, current: () => Promise<ClusterState>): Promise<void> {
  const exists = await access(getStateFile(home)).then(
    () => true,
    (thrown: unknown) => !isMissing(thrown),
  );
  if (!exists) await createState(home, await current());
}

export async function removeState(home: string): Promise<void> {
  await rm(getStateFile(home), { force: true });
}

/**
 * Makes this process the only supervisor of the home folder. If an earlier supervisor was killed, stops its remaining processes and deletes
 * its state. Returns the function that releases the home.
 * @throws HomeInUseError if another supervisor uses the folder; HomeAccessError if the folder belongs to another user.
 */
export async function claimHome(home: string, state: ClusterState, clock: Clock): Promise<() => void> {
  checkHome(home);
  createHome(home);
  linkHostFolders(home);
  const hasOldState = existsSync(getStateFile(home));
  await checkHomeIsFree(home);
  const release = lockHome(home);
  if (release === undefined) throw createRunningError(home);
  try {
    const old = await readVisibleState(home);
    if (old && hasOldState) await endLeftovers(old, clock);
    // A file that has appeared since the check belongs to a supervisor that starts at the same moment.
    if (hasOldState) await removeState(home);
    if (!(await createState(home, state))) throw createRunningError(home);
    return release;
  } catch (thrown) {
    release();
    throw thrown;
  }
}

/**
 * Writes the state if the home folder has none. Returns true if it was written. If two supervisors start at the same moment, only one of
 * them gets the folder: the file is created as a hard link, which fails if the file exists.
 */
async function createState(home: string, state: ClusterState): Promise<boolean> {
  const fresh = await writeAside(home, state);
  try {
    await link(fresh, getStateFile(home));
    return true;
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code !== 'EEXIST') throw thrown;
    return false;
  } finally {
    await rm(fresh, { force: true });
  }
}

/** Waits until the remaining processes of a killed supervisor have exited. Kills those that do not exit in time. */
async function endLeftovers(state: ClusterState, clock: Clock): Promise<void> {
  const processes = [...state.nodes, ...serverNames.map((name) => state[name])].flatMap((part) => part?.process ?? []);
  const haveExited = async () => !(await Promise.all(processes.map(isAlive))).includes(true);
  if (await waitUntil(haveExited, { clock, withinMs: leftoversMs })) return;
  for (const process of processes) if (await isAlive(process)) signalProcess(process.pid, 'SIGKILL');
  await waitUntil(haveExited, { clock, withinMs: leftoversMs });
}

async function writeAside(home: string, state: ClusterState): Promise<string> {
  const fresh = join(home, `cluster.json.${createId()}`);
  const text = JSON.stringify({ ...state, machine: identifyMachine() }, undefined, 2);
  await writeFile(fresh, `${text}\n`, { mode: 0o600 }).catch(async (thrown: unknown) => {
    // If the disk is full, the file may be incomplete.
    await rm(fresh, { force: true });
    throw thrown;
  });
  return fresh;
}

/** Returns the identity of this process, for the state file. */
export async function identifySelf(): Promise<ProcessIdentity> {
  return (await identify(process.pid)) ?? { pid: process.pid, started: '' };
}
