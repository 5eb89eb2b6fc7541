import { on, once } from 'node:events';
import { PassThrough } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { PackBuilder, escapeTarNames } from '@das/bundles';
import { Fault, type FileItem, fileItemSchema, limits, parseValid } from '@das/contracts';
import { toFileAttributes } from '@das/input';
import type { Clock } from '@das/kernel';
import type { ObjectClient } from '@das/objects';
import { Parser, type ReadEntry } from 'tar';
import { keepAliveUntil } from './cut-input.js';

type Bytes = AsyncIterable<Uint8Array>;
type EntryHead = Pick<ReadEntry, 'path' | 'mode' | 'mtime'>;

/** Position of the word `ustar` in a tar archive. */
const signatureAt = 257;
/** Two blocks of zeros end an archive. */
const endMark = Buffer.alloc(1024);
const plain: ReadonlySet<string> = new Set(['File', 'OldFile', 'ContiguousFile']);
/** Matches the path of a sparse file in a POSIX archive. Such a file is refused, because its content begins with a list of its holes. */
const sparsePath = /(^|\/)GNUSparseFile\.\d+\//;

/** Number of bytes that {@link isTar} needs. */
export const tarHeadBytes = signatureAt + 'ustar'.length;

export const isTar = (head: Uint8Array): boolean =>
  Buffer.from(head).toString('latin1', signatureAt, tarHeadBytes) === 'ustar';

/**
 * Yields the files of a tar archive as items, in the order of the archive. Stores the files as objects and packs while the archive
 * arrives, so it can have any size. Meanwhile, yields empty lists to keep the upload alive.
 * @throws Fault INPUT_FORMAT if the archive is damaged or incomplete, or contains links or sparse files; any error of `bytes` and of the
 * object storage.
 */
export async function* readTarItems(
  bytes: Bytes,
  objects: Pick<ObjectClient, 'store'>,
  clock: Clock,
): AsyncGenerator<readonly FileItem[], void> {
  let content = new PassThrough().on('error', () => undefined);
  const stop = new AbortController();
  const packs = new PackBuilder<EntryHead>();
  const parser = createParser((error) => {
    stop.abort(error);
    content.destroy(error);
  });
  const entries = on(parser, 'entry', { close: ['end'] }) as AsyncIterable<[ReadEntry]>;
  feed(escapeTarNames(bytes), parser, stop.signal).catch((error: unknown) => parser.emit('error', error));
  try {
    for await (const [entry] of entries) {
      // If the parser has already failed, the data of this entry would never end. So throw the error of the parser.
      stop.signal.throwIfAborted();
      if (entry.type === 'Directory') {
        entry.resume();
        continue;
      }
      if (!plain.has(entry.type) || sparsePath.test(entry.path)) throw explainRefusal(entry);
      // Copy the entry to a stream of Node.js. The entry itself cannot report an error while nobody waits for its data.
      content = entry.pipe(new PassThrough().on('error', () => undefined));
      const head = { path: entry.path, mode: entry.mode, mtime: entry.mtime };
      const isSmall = entry.size <= limits.packedFileBytesMax;
      // A pack also ends before a large file, so that the items keep their order.
      if (!isSmall || packs.add(head, await buffer(content))) yield* storePack(packs, objects, clock);
      else yield [];
      if (!isSmall) yield [toItem(head, { object: (yield* keepAliveUntil(objects.store(content), clock)).sha256 })];
    }
    yield* storePack(packs, objects, clock);
  } catch (error) {
    throw explain(stop.signal.reason ?? error);
  } finally {
    stop.abort();
    content.destroy();
  }
}

/** Stores the current pack, if it has files, and yields their items. */
async function* storePack(
  packs: PackBuilder<EntryHead>,
  objects: Pick<ObjectClient, 'store'>,
  clock: Clock,
): AsyncGenerator<readonly FileItem[], void> {
  const [pack] = packs.take();
  if (pack === undefined) return;
  const items = pack.files.map(([head, file]) => toItem(head, file));
  yield* keepAliveUntil(objects.store([pack.content]), clock);
  yield items;
}

function createParser(onError: (error: Error) => void): Parser {
  const parser = new Parser({ strict: true });
  parser.on('error', onError);
  // The parser skips entries of unknown types. Report an error instead, because files would be missing.
  parser.on('ignoredEntry', (entry: ReadEntry) => {
    if (entry.type !== 'TapeVolumeHeader') parser.emit('error', explainRefusal(entry));
  });
  return parser;
}

/** Writes the archive to the parser. Closes `bytes` when the signal is aborted. */
async function feed(bytes: Bytes, parser: Parser, signal: AbortSignal): Promise<void> {
  const archive = { ended: false };
  parser.on('eof', () => (archive.ended = true));
  for await (const chunk of bytes) {
    for (const part of cutAfterZeros(Buffer.from(chunk))) {
      if (!archive.ended) {
        if (!parser.write(part)) await once(parser, 'drain', { signal });
      } else if (part.some((byte) => byte !== 0)) {
        throw createArchiveFault(
          'other data follows the end of the archive',
          'send each archive as its own part `input`',
        );
      }
    }
  }
  if (!archive.ended)
    throw createArchiveFault('the archive is incomplete', 'create the archive again, and send all of it');
  parser.end();
}

/**
 * Cuts a chunk after all zeros that can be the end of the archive. If other data followed in the same piece, the parser would ignore it.
 */
function* cutAfterZeros(chunk: Buffer): Generator<Buffer, void> {
  let from = 0;
  // The end of the archive can begin in the previous chunk. So also cut after the zeros at the start of this chunk.
  for (let to = 0; to >= 0; to = chunk.indexOf(endMark, from)) {
    while (chunk[to] === 0) to += 1;
    if (to > from) yield chunk.subarray(from, to);
    from = to;
  }
  if (from < chunk.length) yield chunk.subarray(from);
}

function toItem({ path, mode, mtime }: EntryHead, content: Omit<FileItem, 'name'>): FileItem {
  const item = { name: path.replace(/^(\.?\/)+/, ''), ...toFileAttributes(mode, mtime), ...content };
  return parseValid(fileItemSchema, item, `the name ${JSON.stringify(path)} in the archive`);
}

function explain(error: unknown): unknown {
  const { code, message } = error as NodeJS.ErrnoException;
  return code?.startsWith('TAR_') === true ? createArchiveFault(`the archive cannot be read: ${message}`) : error;
}

const explainRefusal = ({ path, type }: ReadEntry): Fault =>
  type === 'SparseFile' || sparsePath.test(path)
    ? createArchiveFault(
        `${path} is a sparse file`,
        'create the archive without --sparse (bsdtar: with --no-read-sparse)',
      )
    : createArchiveFault(
        `${path} is not a regular file (${type})`,
        'tar ch --hard-dereference stores files instead of links',
      );

/** Returns the error for an input that is not a usable archive. */
export const createArchiveFault = (message: string, hint?: string): Fault =>
  new Fault('INPUT_FORMAT', message, {
    field: 'input',
    expected: 'a tar archive of files and folders, not compressed',
    hint,
  });
