import { createHash } from 'node:crypto';
import { limits } from '@das/contracts';
import { Readable } from 'node:stream';
import { type InputFile, hashManifest, bundleMagic } from './bundle.js';
import {
  type BundleFile,
  type BundleKind,
  InvalidBundleError,
  listEmbedded,
  manifestBytesMax,
  parseManifest,
} from './core/manifest.js';

/** Reads exact numbers of bytes from a stream of chunks. */
class ByteReader {
  readonly #chunks: AsyncIterator<Uint8Array>;
  #rest: Uint8Array = new Uint8Array();

  constructor(chunks: AsyncIterable<Uint8Array>) {
    this.#chunks = chunks[Symbol.asyncIterator]();
  }

  /** Reads at least one byte and at most `max` bytes. @throws InvalidBundleError if the stream has ended. */
  async readSome(max: number): Promise<Uint8Array> {
    while (this.#rest.length === 0) {
      const next = await this.#chunks.next();
      if (next.done === true) throw new InvalidBundleError('it is incomplete');
      this.#rest = next.value;
    }
    const taken = this.#rest.subarray(0, max);
    this.#rest = this.#rest.subarray(taken.length);
    return taken;
  }

  async readExactly(bytes: number): Promise<Buffer> {
    const pieces: Uint8Array[] = [];
    for (let left = bytes; left > 0;) {
      const piece = await this.readSome(left);
      pieces.push(piece);
      left -= piece.length;
    }
    return Buffer.concat(pieces);
  }

  async isAtEnd(): Promise<boolean> {
    return this.#rest.length === 0 && (await this.#chunks.next()).done === true;
  }
}

/** Receives the bytes of one file. Do not use the bytes before {@link unpack} resolves, because they are not verified until then. */
export interface FileSink {
  write(piece: Uint8Array): Promise<unknown>;
  close(): Promise<void>;
}

/**
 * Reads the files of an encoded bundle one after the other, except for objects. Only one chunk is in memory at a time. `digest` is the expected
 * digest, if it is known.
 * @throws InvalidBundleError if the data does not match a digest. The caller must then delete the written files.
 */
export async function unpack(
  chunks: AsyncIterable<Uint8Array>,
  digest: string | undefined,
  open: (file: BundleFile) => Promise<FileSink>,
  kind?: BundleKind,
): Promise<{ readonly manifest: string; readonly files: readonly BundleFile[] }> {
  const reader = new ByteReader(chunks);
  const manifest = await readManifestText(reader, digest);
  const files = parseManifest(manifest, kind);
  for (const file of listEmbedded(files)) await unpackFile(reader, file, await open(file));
  if (!(await reader.isAtEnd())) throw new InvalidBundleError('it has more bytes than its manifest states');
  return { manifest, files };
}

/** Returns the files that an encoded bundle lists. Reads only the beginning of the encoded bundle. @throws InvalidBundleError. */
export const listEncoded = async (chunks: AsyncIterable<Uint8Array>, digest: string): Promise<BundleFile[]> =>
  parseManifest(await readManifestText(new ByteReader(chunks), digest));

async function readManifestText(reader: ByteReader, digest: string | undefined): Promise<string> {
  const head = await reader.readExactly(8);
  const size = head.readUInt32LE(4);
  if (head.toString('latin1', 0, 4) !== bundleMagic || size > manifestBytesMax)
    throw new InvalidBundleError('it does not begin like a bundle');
  const manifest = (await reader.readExactly(size)).toString('utf8');
  if (digest !== undefined && hashManifest(manifest) !== digest)
    throw new InvalidBundleError('its manifest does not match the digest');
  return manifest;
}

async function unpackFile(reader: ByteReader, file: BundleFile, sink: FileSink): Promise<void> {
  const hash = createHash('sha256');
  try {
    for (let left = file.bytes; left > 0;) {
      const piece = await reader.readSome(Math.min(left, limits.pageBytesMax));
      hash.update(piece);
      await sink.write(piece);
      left -= piece.length;
    }
  } finally {
    await sink.close();
  }
  if (hash.digest('hex') !== file.digest) throw new InvalidBundleError(`${file.path} does not match its digest`);
}

/** Reads the files of an encoded bundle that a client sent. @throws InvalidBundleError. */
export async function decodeBundle(bytes: Uint8Array): Promise<Array<InputFile | BundleFile>> {
  const files: InputFile[] = [];
  const listed = await unpack(Readable.from([bytes]), undefined, (file) => {
    const pieces: Uint8Array[] = [];
    const close = (): Promise<void> => {
      files.push({ path: file.path, executable: file.executable, data: Buffer.concat(pieces) });
      return Promise.resolve();
    };
    return Promise.resolve({ write: (piece) => Promise.resolve(pieces.push(piece)), close });
  });
  return [...files, ...listed.files.filter(({ isObject }) => isObject)];
}
