/* Operations on absolute paths without `.`, `..` and empty names. */

/** Returns the folder of a path. The root is its own folder. */
export const getParent = (path: string): string => path.slice(0, path.lastIndexOf('/')) || '/';

/** Returns the last name of a path. */
export const getName = (path: string): string => path.slice(path.lastIndexOf('/') + 1);

/** Returns whether a path is the folder itself, or lies below it. */
export const contains = (folder: string, path: string): boolean =>
  folder === '/' || `${path}/`.startsWith(`${folder}/`);

/** Writes a path in the home with `~`. */
export const shortenPath = (path: string, home: string): string =>
  `${path}/`.startsWith(`${home}/`) ? `~${path.slice(home.length)}` : path;

/** Returns the names that lead from a folder to a path that it contains. */
export const listNamesBelow = (folder: string, path: string): string[] =>
  path
    .slice(folder.length)
    .split('/')
    .filter((name) => name !== '');

/** Returns a path and all folders above it, the innermost first. */
export function listAncestors(path: string): string[] {
  const ancestors = [path];
  for (let parent = path; parent !== '/';) ancestors.push((parent = getParent(parent)));
  return ancestors;
}
