import { type Clock, DasError, getErrorMessage } from '@das/kernel';
import {
  type GroupLimits,
  type JobAccess,
  type LaunchContext,
  type LaunchedProcess,
  type Launcher,
  type NodeLimits,
  NotStartedError,
  type Scratch,
  type WorkerReaper,
  allowForOtherThreads,
} from '@das/sandbox';
import type { ProcessLimits, ProcessScheduling, Variables } from '@das/contracts';
import type { WorkerStateFile, Runtime } from '../ports/runtime.js';
import { WorkerStatusQueries } from './worker-status-queries.js';
import { openStateFile } from '../protocol/state-file.js';
import { PooledWorker } from './pooled-worker.js';

export interface StartOptions {
  readonly runtime: Runtime;
  readonly launcher: Launcher;
  /** Replace those of the runtime. */
  readonly variables?: Variables | undefined;
  /** @default {@link openStateFile} */
  readonly createStateFile?: typeof openStateFile;
  readonly reaper: Pick<WorkerReaper, 'claim' | 'release' | 'watch' | 'limit' | 'limitHits' | 'spare' | 'end'>;
  /** If false, the workers of root run as root. @default true */
  readonly hasOwnAccount?: boolean;
  readonly scratch: Scratch;
  readonly clock: Clock;
  readonly createId: () => string;
  /** The limits of the node, which are the maximum for any job. */
  readonly limits: NodeLimits;
  /** Called if a worker cannot be started, or if the clean-up after it fails. */
  readonly onFault: (error: unknown) => void;
}

/** A started process. The reaper does not watch it yet. */
interface Started {
  readonly process: LaunchedProcess;
  readonly place: LaunchContext & { readonly network: boolean };
  readonly stateFile: WorkerStateFile;
}

/**
 * Starts a worker with its own user ID and folder. `network`: the worker's job may use the network.
 * @throws NotStartedError if the machine lacks a resource, for example disk space; DasError for other reasons. After an error, no process
 * or folder of the worker is left.
 */
export async function startWorker(
  options: StartOptions,
  network = false,
  access: JobAccess = {},
): Promise<PooledWorker> {
  const uid = options.hasOwnAccount === false ? null : await options.reaper.claim();
  return watchWorker(options, uid, await startAs(options, uid, { network, ...access }));
}

/** Starts the process of a worker. @throws DasError. After an error, no folder and no open file is left, and the user ID is released. */
async function startAs(
  options: StartOptions,
  uid: number | null,
  access: Pick<Started['place'], 'network' | keyof JobAccess>,
): Promise<Started> {
  const { runtime, launcher, reaper, scratch, createId, onFault, createStateFile = openStateFile } = options;
  // A local worker has the limits of its submitter.
  const limits = options.hasOwnAccount === false ? options.limits : allowForOtherThreads(options.limits, launcher);
  const mark = createId();
  const undo: Array<() => Promise<void>> = [];
  try {
    const folder = await scratch.createFolder(mark, uid);
    undo.unshift(() => scratch.remove(folder));
    const place = { folder, mark, limits, ...access, account: uid === null ? undefined : { uid, gid: uid } };
    const stateFile = await createStateFile(place);
    undo.unshift(() => stateFile.close());
    const command = runtime.createCommand(place);
    const env = { ...command.env, ...options.variables };
    return { process: await launcher.launch({ ...command, env }, place), place, stateFile };
  } catch (error) {
    await cleanUp(undo, onFault);
    if (uid !== null) reaper.release(uid);
    throw error instanceof DasError ? error : new NotStartedError(getErrorMessage(error), { cause: error });
  }
}

/**
 * Passes a started worker to the reaper. When the worker or the executor exits, the reaper stops the worker's remaining processes, deletes
 * its folder and releases its user ID.
 */
function watchWorker(options: StartOptions, uid: number | null, { process, place, stateFile }: Started): PooledWorker {
  const { runtime, reaper, scratch, clock, onFault } = options;
  const { pid } = process;
  reaper.watch({ pid, uid, folder: place.folder, mark: place.mark, limits: options.limits });
  let kept: Promise<void> | undefined;
  const keepFolder = (): (() => void) => {
    const { promise, resolve: release } = Promise.withResolvers<void>();
    kept = promise;
    return () => ((kept = undefined), release());
  };
  const ended = process.exited.then(() => reaper.end(pid, kept !== undefined));
  const gone = process.exited.then(async (exit) => {
    const keeping = kept;
    await ended;
    await keeping?.then(() => reaper.end(pid));
    await cleanUp([() => stateFile.close(), () => scratch.remove(place.folder)], onFault);
    return exit;
  });
  const group = {
    limit: async (limits: GroupLimits, perProcess?: ProcessLimits, scheduling?: ProcessScheduling) => {
      await reaper.limit(pid, limits, perProcess, scheduling);
      if (limits.memoryBytes !== place.limits.memoryBytes) await process.resize(limits.memoryBytes);
    },
    readLimitHits: () => reaper.limitHits(pid),
    spare: () => reaper.spare(pid),
    keepFolder,
    ended,
  };
  const worker = runtime.attach(process, place, stateFile);
  const questions = new WorkerStatusQueries(stateFile.mailbox, clock);
  return new PooledWorker(process, worker, gone, clock, group, place.network, place, questions);
}

/** Runs all steps of the clean-up after a worker. If a step fails, reports the error and continues with the next step. */
async function cleanUp(steps: ReadonlyArray<() => Promise<void>>, onFault: StartOptions['onFault']): Promise<void> {
  for (const step of steps) await step().catch(onFault);
}

const outputChars = 2_000;

/**
 * Runs `begin`, which sends the first requests to a worker. If `begin` fails, kills the worker and throws an error with the last line that
 * the worker has printed. This line is more helpful than an exit code.
 * @throws NotStartedError. After this error, no process or folder of the worker is left.
 */
export async function withStartupError(worker: PooledWorker, begin: () => Promise<unknown>): Promise<void> {
  let output = '';
  worker.onPrint = (_stream, text) => (output = (output + text).slice(-outputChars));
  try {
    await begin();
  } catch (error) {
    worker.kill();
    // When this promise resolves, all output of the worker was read.
    await worker.gone;
    const lastLine = output.trim().split('\n').at(-1) ?? '';
    throw new NotStartedError(lastLine === '' ? getErrorMessage(error) : lastLine, { cause: error });
  } finally {
    worker.onPrint = undefined;
  }
}
