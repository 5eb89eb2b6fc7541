import { stat } from 'node:fs/promises';
import { posix, relative, resolve, sep } from 'node:path';
import { type Annotation, annotateOption } from '@das/contracts';
import { type FoundFile, isOutside, listFolder } from '@das/bundles';
import { UsageError, formatShellWords } from '@das/kernel';
import { glob, isDynamicPattern } from 'tinyglobby';

/**
 * Returns the files of `--include`, which must be below `root`. The ignore rules of that folder apply to patterns and within
 * folders, but not to a file or folder that the user names explicitly. `note` receives a message about the files that these rules exclude.
 * @throws UsageError if a path matches no file or is outside the folder.
 */
export async function findIncludedFiles(
  root: string,
  wanted: readonly string[],
  note?: (text: string, annotations: Annotation[]) => void,
): Promise<FoundFile[]> {
  const found: FoundFile[] = [];
  for (const given of wanted) {
    const path = resolveBelow(root, given);
    const kind = await stat(resolve(root, path)).catch(() => undefined);
    if (kind?.isFile() === true) {
      found.push({ path, full: resolve(root, path) });
      continue;
    }
    if (kind === undefined ? !isDynamicPattern(path) : !kind.isDirectory()) throw createNoFileError(given);
    const ignored: string[] = [];
    const below = kind === undefined || path === '.' ? '' : path;
    const matches = kind === undefined ? await createPatternMatcher(root, path) : () => true;
    const files = (await listFolder(root, (path) => ignored.push(path), below)).filter((file) => matches(file.path));
    if (files.length === 0) throw createNoFileError(given);
    for (const file of files) found.push(file);
    const skipped = ignored.filter((path) => matches(path) && !unimportant.test(path));
    if (skipped.length > 0) note?.(describeSkipped(skipped), [annotateOption('include')]);
  }
  return found;
}

/** Excluded files that no job misses. */
const unimportant = /(^|\/)(__pycache__|\.DS_Store|\.das|\.dasignore)$|\.py[co]$/;
/** Maximum number of excluded files that a note names. */
const skippedShownMax = 5;

function describeSkipped(paths: readonly string[]): string {
  const names = `${paths.slice(0, skippedShownMax).join(', ')}${paths.length > skippedShownMax ? ', …' : ''}`;
  return `--include skips ${names}, because of .dasignore or the default rules; to send one of them, name it in another --include`;
}

function resolveBelow(root: string, given: string): string {
  const path = posix.normalize(relative(root, resolve(root, given)).split(sep).join('/'));
  if (!isOutside(path)) return path;
  throw new UsageError(`${given} is outside the folder ${root}`, {
    field: '--include',
    expected: 'a path below that folder',
    hint: `copy it into that folder; or, if the nodes have it, use --read ${formatShellWords([resolve(root, given)])} and open it by this path; for a script, you can also run a folder that contains both: das run FOLDER --entry SCRIPT`,
  });
}

/** Makes parentheses ordinary characters, as in `photo (1).jpg`. Groups such as `(a|b)` and `!(a)` keep their meaning. */
export const escapeParentheses = (pattern: string): string =>
  pattern.replaceAll(/(?<![!@+\\])\(([^()|]*)\)/g, String.raw`\($1\)`);

async function createPatternMatcher(root: string, pattern: string): Promise<(path: string) => boolean> {
  const found = new Set(await glob(escapeParentheses(pattern), { cwd: root, dot: true, expandDirectories: false }));
  return (path) => found.has(path);
}

const createNoFileError = (given: string): UsageError =>
  new UsageError(`--include ${given} matches no file`, {
    field: '--include',
    expected: "a file, folder or pattern below the script's folder, or below the current folder for a command",
    hint: 'files that .dasignore or the default rules exclude are not included',
  });
