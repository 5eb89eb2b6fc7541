import { buffer } from 'node:stream/consumers';
import { PackBuilder, TarReader } from '@das/bundles';
import { Fault, type FileItem, fileItemSchema, limits, parseValid } from '@das/contracts';
import { toFileAttributes } from '@das/input';
import type { Clock } from '@das/kernel';
import type { ObjectClient } from '@das/objects';
import type { EntryData } from 'tar';
import { keepAliveUntil } from './cut-input.js';

type Bytes = AsyncIterable<Uint8Array>;
type EntryHead = Pick<EntryData, 'path' | 'mode' | 'mtime'>;

/** Position of the word `ustar` in a tar archive. */
const signatureAt = 257;
/** Two blocks of zeros end an archive. The reader takes the first, and this is the size of the second. */
const lastBlockBytes = 512;
const plain: ReadonlySet<string> = new Set(['File', 'OldFile', 'ContiguousFile']);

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
  const reader = new TarReader(bytes);
  const packs = new PackBuilder<EntryHead>();
  try {
    for await (const entry of reader.readEntries()) {
      if (entry.type === 'Directory' || entry.type === 'TapeVolumeHeader') continue;
      if (!plain.has(entry.type)) throw explainRefusal(entry);
      const content = reader.readContent();
      const head = { path: entry.path, mode: entry.mode, mtime: entry.mtime };
      const isSmall = entry.size <= limits.packedFileBytesMax;
      // A pack also ends before a large file, so that the items keep their order.
      if (!isSmall || packs.add(head, await buffer(content))) yield* storePack(packs, objects, clock);
      else yield [];
      if (!isSmall) yield [toItem(head, { object: (yield* keepAliveUntil(objects.store(content), clock)).sha256 })];
    }
    await checkEnd(reader.readRest());
    yield* storePack(packs, objects, clock);
  } catch (error) {
    // The object storage can report an error of the content as its own.
    throw explain(reader.failure ?? error);
  } finally {
    reader.close();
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

async function checkEnd(rest: Bytes): Promise<void> {
  let bytes = 0;
  for await (const chunk of rest) {
    if (chunk.some((byte) => byte !== 0))
      throw createArchiveFault(
        'other data follows the end of the archive',
        'send each archive as its own part `input`',
      );
    bytes += chunk.length;
  }
  if (bytes < lastBlockBytes) throw createIncompleteFault();
}

function toItem({ path, mode, mtime }: EntryHead, content: Omit<FileItem, 'name'>): FileItem {
  const item = { name: path.replace(/^(\.?\/)+/, ''), ...toFileAttributes(mode, mtime), ...content };
  return parseValid(fileItemSchema, item, `the name ${JSON.stringify(path)} in the archive`);
}

function explain(error: unknown): unknown {
  const { code, message } = error as NodeJS.ErrnoException;
  if (code === 'TAR_INCOMPLETE') return createIncompleteFault();
  return code?.startsWith('TAR_') === true ? createArchiveFault(`the archive cannot be read: ${message}`) : error;
}

const createIncompleteFault = (): Fault =>
  createArchiveFault('the archive is incomplete', 'create the archive again, and send all of it');

const explainRefusal = ({ path, type }: EntryData): Fault =>
  type === 'SparseFile'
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
