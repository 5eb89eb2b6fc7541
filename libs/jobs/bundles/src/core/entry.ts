import { InvalidBundleError, quotePath } from './manifest.js';
import { comparePaths } from './paths.js';

/** Possible names of the file that defines the job's functions, in the order of preference. Used if the user specifies no name. */
const entryNames = ['main', 'job', '__main__', 'index'] as const;

/**
 * Chooses the file that defines the job's functions. `extensions` contains the file extensions of the languages, with the dot.
 * @throws InvalidBundleError if the specified file does not exist, or if the choice is not clear.
 */
export function chooseEntry(
  paths: readonly string[],
  wanted: string | undefined,
  extensions: readonly string[],
): string {
  if (wanted !== undefined) {
    if (paths.includes(wanted)) return wanted;
    throw new InvalidBundleError(`the bundle has no file ${quotePath(wanted)}`, `one of ${listSome(paths)}`);
  }
  for (const name of entryNames)
    for (const extension of extensions) if (paths.includes(`${name}${extension}`)) return `${name}${extension}`;
  const scripts = paths.filter(
    (path) => !path.includes('/') && extensions.some((extension) => path.endsWith(extension)),
  );
  const [only] = scripts;
  if (only !== undefined && scripts.length === 1) return only;
  const expected = `main${extensions[0] ?? ''} or job${extensions[0] ?? ''} in the root folder, or --entry FILE`;
  throw new InvalidBundleError(`it is not clear which of ${listSome(paths)} is the script`, expected);
}

function listSome(paths: readonly string[]): string {
  const first = [...paths].sort(comparePaths).slice(0, 5);
  return `${first.join(', ')}${paths.length > first.length ? ` and ${paths.length - first.length} more` : ''}`;
}
