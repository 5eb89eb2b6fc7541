import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { pipeline } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { DasError, getErrorMessage } from '@das/kernel';
import { Header } from 'tar';

/** A backup or a restore was refused, or has failed. */
export class BackupError extends DasError {
  readonly code = 'BACKUP_FAILED';
  readonly retryable = false;
}

/** A file in the archive. Tables and objects consist of many entries, because tar needs each size in advance. */
export interface Entry {
  readonly name: string;
  readonly data: Buffer;
}

/** Maximum size of an entry. It limits the memory of a backup and of a restore. */
const entryBytesMax = 4 * 1024 * 1024;
const blockBytes = 512;
/** The last entry. It contains the SHA-256 of the names, sizes and contents of all other entries. */
const checksumName = 'sha256';

const countPadding = (bytes: number): number => (blockBytes - (bytes % blockBytes)) % blockBytes;

/** Divides a stream into the entries `<name>/0`, `<name>/1` and so on. An empty stream has one entry. */
export async function* splitStream(name: string, source: AsyncIterable<Buffer>): AsyncGenerator<Entry> {
  let [data, filled, number] = [Buffer.allocUnsafe(entryBytesMax), 0, 0];
  for await (const chunk of source)
    for (let offset = 0; offset < chunk.length;) {
      if (filled === entryBytesMax) {
        yield { name: `${name}/${number++}`, data };
        [data, filled] = [Buffer.allocUnsafe(entryBytesMax), 0];
      }
      const copied = chunk.copy(data, filled, offset);
      [filled, offset] = [filled + copied, offset + copied];
    }
  yield { name: `${name}/${number}`, data: Buffer.from(data.subarray(0, filled)) };
}

/** Returns the bytes of a tar archive with the entries and their checksum. */
export async function* packEntries(entries: AsyncIterable<Entry> | Iterable<Entry>): AsyncGenerator<Buffer> {
  const hash = createHash('sha256');
  for await (const entry of entries) {
    hash.update(`${entry.name} ${entry.data.length}\n`).update(entry.data);
    yield packEntry(entry);
  }
  yield packEntry({ name: checksumName, data: Buffer.from(hash.digest('hex')) });
  yield Buffer.alloc(2 * blockBytes);
}

function packEntry({ name, data }: Entry): Buffer {
  const header = Buffer.alloc(blockBytes);
  new Header({ path: name, size: data.length, mode: 0o600, type: 'File' }).encode(header);
  return Buffer.concat([header, data, Buffer.alloc(countPadding(data.length))]);
}

/** Returns the entries of a backup. They are proven only after the last one. @throws BackupError if the file is damaged. */
export async function* readEntries(file: string): AsyncGenerator<Entry> {
  const [hash, stream] = [createHash('sha256'), pipeline(createReadStream(file), createGunzip(), () => undefined)];
  const read = createReader(stream);
  try {
    for (;;) {
      const { cksumValid, type, path: name = '', size = -1 } = new Header(await read(blockBytes));
      if (!cksumValid || type !== 'File' || size < 0 || size > entryBytesMax)
        throw new Error('it has an invalid entry');
      const data = (await read(size + countPadding(size))).subarray(0, size);
      if (name === checksumName) {
        if (data.toString() !== hash.digest('hex')) throw new Error('its SHA-256 differs');
        // The checksum of gzip is at the end of the file.
        if ((await read(3 * blockBytes, true)).length !== 2 * blockBytes) throw new Error('it has an invalid end');
        return;
      }
      hash.update(`${name} ${size}\n`).update(data);
      yield { name, data };
    }
  } catch (thrown) {
    throw createDamageError(file, getErrorMessage(thrown));
  } finally {
    stream.destroy();
  }
}

/** Creates the error for a file that cannot be restored. */
export const createDamageError = (file: string, reason: string): BackupError =>
  new BackupError(`${file} is not an intact backup: ${reason}`, {
    hint: 'nothing was restored; use an unchanged file of `das cluster backup`',
  });

function createReader(stream: AsyncIterable<Buffer>): (bytes: number, mayEnd?: boolean) => Promise<Buffer> {
  const chunks = stream[Symbol.asyncIterator]();
  let rest: Buffer = Buffer.alloc(0);
  return async (bytes, mayEnd = false) => {
    const parts = [rest];
    for (let length = rest.length; length < bytes;) {
      const next = await chunks.next();
      if (next.done === true && mayEnd) break;
      if (next.done === true) throw new Error('it is incomplete');
      parts.push(next.value);
      length += next.value.length;
    }
    const all = Buffer.concat(parts);
    rest = all.subarray(bytes);
    return all.subarray(0, bytes);
  };
}
