import { archiveHeadBytes, findArchiveKind } from '@das/bundles';
import { Fault, limits } from '@das/contracts';
import { createBodyTooLargeFault } from './body.js';
import { apiLimits } from '../shared/config.js';

/** The form part `code` of a submission: the bytes of a script, or an archive. */
export type CodePart = { readonly source: Buffer } | { readonly archive: Uint8Array };

/**
 * Limits the number of concurrent archive uploads, because an archive stays in memory until it is unpacked and stored. Further uploads are
 * rejected, and the client can retry. The last place is only for a user who has none, so that one user cannot block the others.
 */
export class ArchiveLimiter {
  readonly #uploads = new Set<{ readonly user: string }>();

  /**
   * Starts an archive upload. Returns a function that the caller must call when it no longer needs the archive. The returned function can
   * be called twice.
   * @throws Fault SERVICE_UNAVAILABLE if the maximum number of archive uploads is active.
   */
  enter(user: string): () => void {
    const reserved = [...this.#uploads].some((upload) => upload.user === user) ? 1 : 0;
    if (this.#uploads.size + reserved >= apiLimits.archivesMax)
      throw new Fault(
        'SERVICE_UNAVAILABLE',
        `this node is already receiving ${this.#uploads.size} code bundles, which is the maximum`,
        {
          hint: 'try again in a few seconds, or use another node',
        },
      );
    const upload = { user };
    this.#uploads.add(upload);
    return () => void this.#uploads.delete(upload);
  }
}

/**
 * Reads the form part `code` completely. Calls `onArchive` as soon as the first bytes identify an archive.
 * @throws Fault PAYLOAD_TOO_LARGE as soon as a script exceeds `limits.codeBytesMax`, or an archive `limits.archiveBytesMax`; any error of
 * `onArchive`.
 */
export async function readCode(chunks: AsyncIterable<Uint8Array>, onArchive: () => void): Promise<CodePart> {
  const kept: Uint8Array[] = [];
  let bytes = 0;
  let archive = false;
  for await (const chunk of chunks) {
    const before = bytes;
    bytes += chunk.length;
    kept.push(chunk);
    if (!archive && before < archiveHeadBytes && isArchive(kept)) {
      onArchive();
      archive = true;
    }
    const bytesMax = archive ? limits.archiveBytesMax : limits.codeBytesMax;
    if (bytes > bytesMax) throw createBodyTooLargeFault('code', bytesMax);
  }
  const whole = Buffer.concat(kept);
  return archive ? { archive: whole } : { source: whole };
}

const isArchive = (kept: readonly Uint8Array[]): boolean => findArchiveKind(Buffer.concat(kept)) !== undefined;
