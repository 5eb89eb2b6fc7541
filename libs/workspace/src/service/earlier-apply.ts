/* Recognizes the changes that a killed service has made, but has not confirmed. All functions throw RefusalError or file system errors. */
import { createHash } from 'node:crypto';
import { constants, createReadStream, openSync } from 'node:fs';
import type { FileChange } from '@das/contracts';
import type { Inspector } from './inspector.js';
import { RefusalError, actOn } from './refusal.js';
import { type Walker, safeFlags, withWalker } from './walker.js';

/**
 * Returns what remains to do of a change: nothing for a removal that has happened. A file that can be the result of the change counts as
 * seen, so the caller must use {@link checkContent} if it gets another change than it has passed.
 */
export function findRemainder(inspector: Inspector, walker: Walker, change: FileChange): FileChange | undefined {
  const { zone, stats, error } = actOn(change.path, () => inspector.inspect(walker, change.path, true));
  if (zone !== 'work') return change;
  if (change.kind === 'removal') return error === 'ENOENT' ? undefined : change;
  if (change.kind !== 'file' || !stats?.isFile() || Number(stats.size) !== change.bytes) return change;
  const seen = inspector.toVersion(stats);
  return seen === change.seen ? change : { ...change, seen };
}

/** Checks that a file already has the content with this SHA-256. */
export async function checkContent(path: string, digest: string | undefined): Promise<void> {
  const fd = actOn(path, () => withWalker((walker) => openSync(walker.locate(path), constants.O_RDONLY | safeFlags)));
  const hash = createHash('sha256');
  for await (const chunk of createReadStream('', { fd }) as AsyncIterable<Buffer>) hash.update(chunk);
  if (hash.digest('hex') !== digest) throw new RefusalError({ kind: 'changed', path });
}
