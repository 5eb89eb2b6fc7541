import { readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { decodeSource, sha256 } from '@das/bundles';
import type { Origin } from '@das/contracts';
import type { LocalJobRecord } from '@das/local-workspaces';

/**
 * A resubmission runs the stored text of a script, but reads its modules as they are now. If the script has been edited or removed, newer
 * modules do not belong to that text. Then this returns the `codeAt` of the old job, with which the workers refuse them.
 */
export async function recallCodeAt(earlier: LocalJobRecord, origin: Origin | undefined): Promise<number | undefined> {
  const source = origin?.sources.find(({ role }) => role === 'script');
  const { code, codeFolder, codeAt = source?.readAt } = earlier;
  if (codeFolder === undefined || codeAt === undefined || code.command !== undefined) return undefined;
  const path = join(codeFolder, code.filename);
  try {
    if (Math.floor((await stat(path)).ctimeMs) <= codeAt) return undefined;
    const text = await decodeSource(await readFile(path), code.filename, code.language);
    return sha256(text) === code.digest ? undefined : codeAt;
  } catch {
    // A script that a program has given as text never had a file.
    return source && codeAt;
  }
}
