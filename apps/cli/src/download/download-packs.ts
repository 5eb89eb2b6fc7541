import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { cutFromPack } from '@das/bundles';
import { type ClusterClient, NoClusterError, ProblemError, readBody, hasCode } from '@das/api-client';
import { type OutputFile, api } from '@das/contracts';
import { yieldTurn } from '@das/platform/basics';
import pMap from 'p-map';
import { toOutputError } from '../process-io.js';
import { toPartPath } from './download-plan.js';

/** A file with its local path. */
type Target = readonly [path: string, file: OutputFile];

/** Number of packs that are in memory at the same time. */
const packsAtOnce = 4;
/** Files are written with synchronous calls, which take the least CPU time. An interrupt is noticed after this number of files. */
const filesPerTurn = 100;

/** Saves files that are in packs or empty. Requests each pack once. @throws OutputError; NoClusterError. */
export async function downloadPacked(
  client: ClusterClient,
  targets: readonly Target[],
  signal: AbortSignal,
): Promise<void> {
  const packs = Map.groupBy(targets, ([, { pack }]) => pack?.object);
  const folders = new Set<string>();
  const savePack = async ([object, files]: [string | undefined, Target[]]): Promise<void> => {
    const explain = (error: unknown): never => {
      throw explainMissing(error, files[0]![1].path);
    };
    const pack = object === undefined ? new Uint8Array() : await fetchPack(client, object, signal).catch(explain);
    for (const [index, target] of files.entries()) {
      if (index % filesPerTurn === 0) await yieldTurn();
      signal.throwIfAborted();
      saveFile(target, cutFile(pack, target[1]), folders);
    }
  };
  await pMap(packs, savePack, { concurrency: packsAtOnce });
}

/** Switches to another node if the connection breaks. */
async function fetchPack(client: ClusterClient, sha256: string, signal: AbortSignal): Promise<Uint8Array> {
  for (let tries = 0; tries < interruptionsMax; tries++) {
    const response = await client.open(api.getObject, { sha256 }, { signal });
    const pack = await buffer(readBody(response)).catch(() => signal.throwIfAborted());
    if (pack !== undefined) return pack;
    await continueOnNextNode(client);
  }
  throw toInterruptedError('small files');
}

function cutFile(content: Uint8Array, { path, pack, ...file }: OutputFile): Uint8Array {
  try {
    return pack === undefined ? content : cutFromPack(content, { ...file, pack });
  } catch {
    throw toDamagedError(path);
  }
}

/** Writes a file under a temporary name, and renames it when it is complete. `folders`: the folders that are known to exist. */
function saveFile([path, file]: Target, content: Uint8Array, folders: Set<string>): void {
  const folder = dirname(path);
  const part = toPartPath(path, file);
  try {
    if (!folders.has(folder)) mkdirSync(folder, { recursive: true });
    folders.add(folder);
    writeFileSync(part, content, { mode: file.executable === true ? 0o777 : 0o666 });
    renameSync(part, path);
  } catch (error) {
    if (folders.has(folder)) rmSync(part, { force: true });
    throw toOutputError(path, error);
  }
}

/** A download fails after this number of consecutive interruptions without new data. */
export const interruptionsMax = 10;
const retryPauseMs = 300;

/** Prepares the next try after a broken connection. */
export async function continueOnNextNode(client: ClusterClient): Promise<void> {
  client.switchNode('closed the connection');
  await client.pause(retryPauseMs);
}

/** Names the file whose bytes the cluster lacks. Returns other errors unchanged. */
export function explainMissing(error: unknown, path: string): unknown {
  if (!hasCode(error, 'OBJECT_NOT_FOUND')) return error;
  return new ProblemError({
    ...error.problem,
    detail: `the cluster no longer has the content of ${path}`,
    hint: 'run the job again',
  });
}

export function toInterruptedError(what: string): NoClusterError {
  return new NoClusterError(`the download of ${what} was interrupted ${interruptionsMax} times`);
}

/** The client cannot tell whether the bytes changed on the way or in the storage of the cluster. */
export function toDamagedError(path: string): NoClusterError {
  return new NoClusterError(`the download of ${path} was damaged`, {
    hint: 'repeat the command; if it fails again, the copy in the cluster is damaged, and the job must run again',
  });
}
