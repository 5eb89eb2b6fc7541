import { addFolders } from './paths.js';

const packagesName = 'node_modules/';

/** Returns whether a path leads through a folder with npm packages. */
export const isInPackages = (path: string): boolean =>
  path.startsWith(packagesName) || path.includes(`/${packagesName}`);

/**
 * Returns a function that finds the folder with which a file belongs to the layer of a bundle (ADR 9). That is the outermost folder at or
 * below a `node_modules` that contains none of the paths `own`. Without such a folder, the file stays in the bundle itself.
 */
export function createLayerFinder(own: readonly string[]): (path: string) => string | undefined {
  const taken = new Set<string>();
  for (const path of own) addFolders(taken, path);
  return (path) => {
    const start = `/${path}`.indexOf(`/${packagesName}`);
    if (start < 0) return undefined;
    for (let end = path.indexOf('/', start); end > 0; end = path.indexOf('/', end + 1))
      if (!taken.has(path.slice(0, end))) return path.slice(0, end);
    return undefined;
  };
}
