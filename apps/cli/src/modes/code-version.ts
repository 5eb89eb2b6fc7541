import { readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { decodeSource, sha256 } from '@das/bundles';
import type { Origin } from '@das/contracts';
import { UsageError } from '@das/kernel';
import { type LocalJobRecord, listEditedModules } from '@das/local-workspaces';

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

/**
 * Returns the fields with which the retry of a program runs the stored script of the `earlier` job, as `das retry` does.
 * @throws UsageError if it would mix the results of two versions of a module.
 */
export async function recallCode(
  earlier: LocalJobRecord,
  { job, hasResults }: { readonly job: string; readonly hasResults: boolean },
): Promise<Pick<LocalJobRecord, 'code' | 'codeAt'>> {
  const edits = earlier.code.command === undefined ? listEditedModules(earlier) : [];
  if (hasResults && edits.length > 0)
    throw new UsageError(`since job ${job}, the module ${edits[0]} has changed, so a retry would mix two versions`, {
      hint: `submit the items again, or keep the finished results with: das retry ${job} --yes`,
    });
  // Modules with their old content belong to the stored script, whenever they were written.
  const codeAt = edits.length === 0 ? undefined : await recallCodeAt(earlier, undefined);
  return { code: earlier.code, ...(codeAt !== undefined && { codeAt }) };
}
