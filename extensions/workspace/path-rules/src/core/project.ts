import { contains, listAncestors } from '@das/kernel';

/** The names that mark the root of a project. A repository can have several packages, so it comes first. */
const markers = [['.git'], ['package.json', 'pyproject.toml']];

/**
 * Returns the project of a working directory: its Git root, or else the nearest folder with the manifest of a package, or else the folder
 * itself. The home and the folders above it are never a project, because they contain everything that the person has. All paths are
 * absolute and without links.
 */
export function findProject(
  folder: string,
  home: string,
  hasMarker: (folder: string, name: string) => boolean,
): string | undefined {
  const candidates = listAncestors(folder).filter((one) => !contains(one, home));
  for (const names of markers) {
    const root = candidates.find((one) => names.some((name) => hasMarker(one, name)));
    if (root !== undefined) return root;
  }
  return candidates[0];
}
