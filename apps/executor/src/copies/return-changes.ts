import { open } from 'node:fs/promises';
import { type FileReply, type FileRequest, fileMessageBytes, fileMessagePaths } from '@das/contracts';
import { freeMemory } from '@das/platform/basics';
import type { ViewChange } from '@das/workspace';
import { createReplayFault } from '@das/execution';
import { toDescriptorPath } from '@das/kernel';
import type { ServiceLine } from './service-line.js';

type Stage = Extract<FileRequest, { readonly ask: 'stage' }>;
/** One change or one piece of content, with its share of a message (bytes). */
type Load = Pick<Stage, 'changes' | 'pieces'> & { readonly bytes: number };

/** The number of new file services for which one part sends its changes again. */
const restartsMax = 5;
/** The number of requests that can be on their way. */
const windowRequests = 6;
/** Larger content arrives before `apply` is sent (bytes). So its part can be taken back while a slow link carries it (ADR 110). */
const smallBytesMax = 32 * 1024;

/**
 * Sends the changes and the results of a part to the submitter. They are durable there when this function returns.
 * @throws the failure of the line; Fault if only some changes were made; Error if the service restarts again and again, or if the content
 * cannot be read.
 */
export async function returnChanges(line: ServiceLine, changes: readonly ViewChange[], results: Buffer): Promise<void> {
  for (let restarts = 0; restarts <= restartsMax; restarts += 1) if (await tryToReturn(line, changes, results)) return;
  throw new Error('the file service has restarted each time that the files of the part were returned');
}

/** The service answers the requests of an attempt in order, and `apply` fails if a step is missing. So a small part needs one round trip. */
async function tryToReturn(line: ServiceLine, changes: readonly ViewChange[], results: Buffer): Promise<boolean> {
  const sent: Promise<Extract<FileReply, { answer: 'done' | 'restart' }>>[] = [];
  const ranges = changes.flatMap(({ content }) => content?.ranges ?? []);
  const isSmall = ranges.reduce((sum, [start, end]) => sum + end - start, results.length) <= smallBytesMax;
  for await (const request of listRequests(changes, results)) {
    if (request.ask === 'apply' && !isSmall) await sent.at(-1);
    if (sent.length === windowRequests && (await sent.shift()!).answer === 'restart') return false;
    sent.push(line.ask(request, 'done', 'restart'));
    const pieces = request.ask === 'stage' ? request.pieces.map(({ content }) => content) : [];
    // The line keeps the first failure, and each later request reports it.
    sent.at(-1)!.then(
      () => freeMemory(pieces),
      () => undefined,
    );
  }
  const applied = await sent.at(-1)!;
  if (applied.answer === 'done' && applied.failure !== undefined) throw createReplayFault(applied.failure);
  return applied.answer === 'done';
}

async function* listRequests(changes: readonly ViewChange[], results: Buffer): AsyncGenerator<FileRequest> {
  for (let offset = 0; offset < results.length; offset += fileMessageBytes)
    yield { ask: 'save', offset, content: results.subarray(offset, offset + fileMessageBytes) };
  let steps = 0;
  for await (const loads of groupLoads(listLoads(changes))) {
    const [staged, pieces] = [loads.flatMap((load) => load.changes), loads.flatMap((load) => load.pieces)];
    yield { ask: 'stage', step: steps++, changes: staged, pieces };
  }
  yield { ask: 'apply', steps, resultBytes: results.length };
}

async function* listLoads(changes: readonly ViewChange[]): AsyncGenerator<Load> {
  for (const { change } of changes)
    yield { changes: [change], pieces: [], bytes: Buffer.byteLength(JSON.stringify(change)) };
  for (const [change, { content }] of changes.entries()) if (content?.ranges.length) yield* readPieces(change, content);
}

async function* readPieces(change: number, { file, ranges }: NonNullable<ViewChange['content']>): AsyncGenerator<Load> {
  const handle = await open(file);
  try {
    for (const [start, end] of ranges)
      for (let offset = start; offset < end; offset += fileMessageBytes) {
        const content = Buffer.allocUnsafe(Math.min(fileMessageBytes, end - offset));
        const { bytesRead } = await handle.read(content, 0, content.length, offset);
        if (bytesRead < content.length) throw new Error('a file that an item has written is incomplete');
        yield { changes: [], pieces: [{ change, offset, content }], bytes: content.length };
      }
  } finally {
    await handle.close();
  }
}

async function* groupLoads(loads: AsyncIterable<Load>): AsyncGenerator<Load[]> {
  let group: Load[] = [];
  let bytes = 0;
  for await (const load of loads) {
    if (group.length === fileMessagePaths || bytes + load.bytes > fileMessageBytes) {
      yield group;
      [group, bytes] = [[], 0];
    }
    group.push(load);
    bytes += load.bytes;
  }
  yield group;
}

/** A part with more written files keeps its worker, because each file needs a descriptor. */
const filesMax = 256;

/** Changes whose content stays readable when their view begins its next part. */
export interface HeldChanges {
  readonly changes: readonly ViewChange[];
  readonly close: () => Promise<unknown>;
}

/**
 * Opens the written files, because the view deletes their names with its next part. Descriptors leave nothing behind after a crash.
 * Returns undefined if the files cannot be held.
 */
export async function holdChanges(changes: readonly ViewChange[]): Promise<HeldChanges | undefined> {
  const files = [...new Set(changes.flatMap(({ content }) => (content?.ranges.length ? content.file : [])))];
  if (files.length > filesMax) return undefined;
  const handles = await Promise.all(files.map((file) => open(file).catch(() => undefined)));
  const close = (): Promise<unknown> => Promise.allSettled(handles.map(async (handle) => handle?.close()));
  if (handles.includes(undefined)) return close().then(() => undefined);
  const paths = new Map(files.map((file, at) => [file, toDescriptorPath(handles[at]!.fd)]));
  const hold = ({ change, content }: ViewChange): ViewChange => ({
    change,
    content: content && { ...content, file: paths.get(content.file) ?? content.file },
  });
  return { changes: changes.map(hold), close };
}
