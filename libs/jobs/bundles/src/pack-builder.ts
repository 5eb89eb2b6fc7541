import { Fault, limits, type PackPlace } from '@das/contracts';
import { sha256 } from './bundle.js';

/** A small file whose bytes are in a pack. */
export interface PackedFile {
  readonly bytes: number;
  /** The digest of the file itself. */
  readonly sha256: string;
  readonly pack: PackPlace;
}

/**
 * Returns the bytes of a file, without copying them. `content` is the pack, from the position `start` on.
 * @throws Fault OBJECT_MISMATCH if the file is not inside of `content`, or has another digest.
 */
export function cutFromPack(content: Uint8Array, file: PackedFile, start = 0): Uint8Array {
  const { object, offset } = file.pack;
  const bytes = content.subarray(offset - start, offset - start + file.bytes);
  if (offset >= start && bytes.length === file.bytes && sha256(bytes) === file.sha256) return bytes;
  throw new Fault(
    'OBJECT_MISMATCH',
    `the pack ${object.slice(0, 12)}… does not have the file ${file.sha256.slice(0, 12)}… at byte ${offset}`,
  );
}

/** A complete pack. Each file has the value under which it was added. */
export interface BuiltPack<T> {
  readonly content: Buffer;
  readonly sha256: string;
  readonly files: ReadonlyArray<readonly [T, PackedFile]>;
}

/** A pack can end when it has this size (bytes). On average, it then grows by the same size again. */
const bytesMin = limits.packBytesMax / 4;
/** Each file counts with at least this size (bytes), so that the list of a pack's files is bounded too. */
const fileBytesMin = 512;

/**
 * Collects small input files in packs. The digest of a file decides whether a pack ends after it. So if a file is added to an input or
 * changed, the later packs usually stay the same, and are not uploaded again.
 */
export class PackBuilder<T> {
  #files: Array<{ readonly value: T; readonly content: Uint8Array; readonly sha256: string }> = [];
  #bytes = 0;

  /** Adds a file of at most `limits.packedFileBytesMax` bytes. Returns whether the pack is complete. Then call {@link take}. */
  add(value: T, content: Uint8Array): boolean {
    const digest = sha256(content);
    const bytes = Math.max(content.length, fileBytesMin);
    this.#files.push({ value, content, sha256: digest });
    this.#bytes += bytes;
    if (this.#bytes + limits.packedFileBytesMax > limits.packBytesMax) return true;
    return this.#bytes >= bytesMin && Number.parseInt(digest.slice(0, 8), 16) % bytesMin < bytes;
  }

  /** Returns the current pack, unless it has no files, and begins a new one. */
  take(): [BuiltPack<T>] | [] {
    const added = this.#files;
    if (added.length === 0) return [];
    this.#files = [];
    this.#bytes = 0;
    const content = Buffer.concat(added.map((file) => file.content));
    const object = sha256(content);
    let end = 0;
    const files = added.map((file) => {
      const pack = { object, offset: end };
      end += file.content.length;
      return [file.value, { bytes: file.content.length, sha256: file.sha256, pack }] as const;
    });
    return [{ content, sha256: object, files }];
  }
}
