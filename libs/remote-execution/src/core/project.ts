import { contains, getParent } from './path-names.js';

/**
 * Returns the project of a working directory: its Git root, or the folder itself. The home and the folders above it are never a project,
 * because they contain everything that the person has. All paths are absolute and without links.
 */
export function findProject(folder: string, home: string, isGitRoot: (folder: string) => boolean): string | undefined {
  if (contains(folder, home)) return undefined;
  for (let parent = folder; !contains(parent, home); parent = getParent(parent)) if (isGitRoot(parent)) return parent;
  return folder;
}
