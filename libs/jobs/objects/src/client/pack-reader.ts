import { cutFromPack, sha256 } from '@das/bundles';
import { Fault, type OutputFile, limits } from '@das/contracts';
import { deleteOldest } from '@das/kernel';
import type { ObjectClient } from './object-client.js';

/** Number of packs that stay in memory. The files of a job that reuses results can alternate between packs. */
const packsKept = 8;

/** Reads small files from their packs. Consecutive files of one pack need only one read of that pack. */
export class PackReader {
  readonly #packs = new Map<string, Uint8Array>();

  constructor(private readonly objects: Pick<ObjectClient, 'get' | 'read' | 'reportCorruption'>) {}

  /**
   * Returns the checked bytes of a file. A file without a pack is empty.
   * @throws Fault OBJECT_NOT_FOUND; OBJECT_MISMATCH if the pack is damaged or does not have the file.
   */
  async read({ pack, ...file }: Pick<OutputFile, 'sha256' | 'bytes' | 'pack'>): Promise<Uint8Array> {
    if (pack === undefined) return new Uint8Array();
    const content = this.#packs.get(pack.object) ?? (await this.#load(pack.object));
    try {
      return cutFromPack(content, { ...file, pack });
    } catch (error) {
      // After this report, a part that writes the same files replaces the damaged pack.
      if (sha256(content) !== pack.object) await this.objects.reportCorruption(pack.object);
      throw error;
    }
  }

  async #load(name: string): Promise<Uint8Array> {
    const object = await this.objects.get(name);
    // The name of a bundle is not the digest of its bytes, so it would be reported as damaged.
    if (object.files !== undefined)
      throw new Fault('OBJECT_MISMATCH', `the object ${name.slice(0, 12)}… is a code bundle, not a pack`);
    if (object.bytes > limits.packBytesMax)
      throw new Fault('OBJECT_MISMATCH', `the object ${name.slice(0, 12)}… is too large for a pack`);
    const content = Buffer.concat(await Array.fromAsync(this.objects.read(object)));
    deleteOldest(this.#packs.set(name, content), packsKept);
    return content;
  }
}
