import { open } from 'node:fs/promises';
import { encodeExactly } from '@das/bundles';
import { type FileReply, type FileRequest, fileMessageBytes, fileMessagePaths } from '@das/contracts/file-protocol';
import { freeMemory } from '@das/platform/basics';
import type { MountChange } from '@das/mount';
import { createReplayFault } from '@das/local-workspaces';
import { toDescriptorPath } from '@das/kernel';
import type { AttemptFileSession } from './attempt-file-session.js';

type Step = Extract<FileRequest, { readonly ask: 'stage' | 'end' }>;

/** One page of results, one change or one piece of content, with its share of a message (bytes). */
interface Load {
  readonly results?: Buffer;
  readonly change?: Step['changes'][number];
  readonly piece?: Step['pieces'][number];
  readonly bytes: number;
}

/** The number of new file services for which one part sends its changes again. */
const restartsMax = 5;
/** The number of requests that can be on their way. */
const windowRequests = 6;
/** Larger content arrives before `end` is sent (bytes). So its part can be taken back while a slow link carries it (ADR 27). */
const smallBytesMax = 32 * 1024;

/**
 * Sends the changes and the results of a part to the submitter. They are durable there when this function returns.
 * @throws the failure of the session; Fault if only some changes were made; Error if the service restarts again and again, or if the content
 * cannot be read.
 */
export async function returnChanges(
  session: AttemptFileSession,
  changes: readonly MountChange[],
  results: Buffer,
): Promise<void> {
  for (let restarts = 0; restarts <= restartsMax; restarts += 1)
    if (await tryToReturn(session, changes, results)) return;
  throw new Error('the file service has restarted each time that the files of the part were returned');
}

/** The service answers the steps of an attempt in order, and `end` fails if one is missing. So they can overlap. */
async function tryToReturn(
  session: AttemptFileSession,
  changes: readonly MountChange[],
  results: Buffer,
): Promise<boolean> {
  const sent: Promise<Extract<FileReply, { answer: 'done' | 'restart' }>>[] = [];
  const ranges = changes.flatMap(({ content }) => content?.ranges ?? []);
  const isSmall = ranges.reduce((sum, [start, end]) => sum + end - start, results.length) <= smallBytesMax;
  for await (const request of listSteps(listLoads(changes, results), isSmall)) {
    if (request.ask === 'end' && !isSmall) await sent.at(-1);
    if (sent.length === windowRequests && (await sent.shift()!).answer === 'restart') return false;
    sent.push(session.ask(request, 'done', 'restart'));
    const pieces = request.pieces.map(({ content }) => content);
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

async function* listSteps(loads: AsyncIterable<Load>, isSmall: boolean): AsyncGenerator<Step> {
  let group: Load[] = [];
  let bytes = 0;
  let step = 0;
  const takeStep = (ask: Step['ask']): Step => {
    const changes = group.flatMap((load) => load.change ?? []);
    const pieces = group.flatMap((load) => load.piece ?? []);
    const content = group[0]?.results;
    group = [];
    bytes = 0;
    return { ask, step: step++, content, changes, pieces };
  };
  for await (const load of loads) {
    if (group.length === fileMessagePaths || bytes + load.bytes > fileMessageBytes) yield takeStep('stage');
    group.push(load);
    bytes += load.bytes;
  }
  if (!isSmall) yield takeStep('stage');
  yield takeStep('end');
}

async function* listLoads(changes: readonly MountChange[], all: Buffer): AsyncGenerator<Load> {
  // Each page but the last fills its step, so a page is always the first load.
  for (let offset = 0; offset < all.length; offset += fileMessageBytes) {
    const results = all.subarray(offset, offset + fileMessageBytes);
    yield { results, bytes: results.length };
  }
  for (const { change } of changes) yield { change, bytes: Buffer.byteLength(JSON.stringify(change)) };
  for (const [change, { content }] of changes.entries()) if (content?.ranges.length) yield* readPieces(change, content);
}

async function* readPieces(
  change: number,
  { file, ranges }: NonNullable<MountChange['content']>,
): AsyncGenerator<Load> {
  await using handle = await open(encodeExactly(file));
  for (const [start, end] of ranges)
    for (let offset = start; offset < end; offset += fileMessageBytes) {
      const content = Buffer.allocUnsafe(Math.min(fileMessageBytes, end - offset));
      const { bytesRead } = await handle.read(content, 0, content.length, offset);
      if (bytesRead < content.length) throw new Error('a file that an item has written is incomplete');
      yield { piece: { change, offset, content }, bytes: content.length };
    }
}

/** A part with more written files keeps its worker, because each file needs a descriptor. */
const filesMax = 256;

/** Changes whose content stays readable when their mount begins its next part. */
export interface HeldChanges {
  readonly changes: readonly MountChange[];
  readonly close: () => Promise<unknown>;
}

/**
 * Opens the written files, because the mount deletes their names with its next part. Descriptors leave nothing behind after a crash.
 * Returns undefined if the files cannot be held.
 */
export async function holdChanges(changes: readonly MountChange[]): Promise<HeldChanges | undefined> {
  const files = [...new Set(changes.flatMap(({ content }) => (content?.ranges.length ? content.file : [])))];
  if (files.length > filesMax) return undefined;
  const handles = await Promise.all(files.map((file) => open(encodeExactly(file)).catch(() => undefined)));
  const close = (): Promise<unknown> => Promise.allSettled(handles.map(async (handle) => handle?.close()));
  if (handles.includes(undefined)) return close().then(() => undefined);
  const paths = new Map(files.map((file, at) => [file, toDescriptorPath(handles[at]!.fd)]));
  const hold = ({ change, content }: MountChange): MountChange => ({
    change,
    content: content && { ...content, file: paths.get(content.file) ?? content.file },
  });
  return { changes: changes.map(hold), close };
}
