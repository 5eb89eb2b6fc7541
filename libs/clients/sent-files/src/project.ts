import { existsSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { type Env, getUserFolder } from '@das/platform/basics';
import { contains, listAncestors } from '@das/kernel';
import { followLinks } from './private-files.js';

/**
 * Returns a test for the files that the imports of a script may select. The script can come from a stranger, so they must belong to its
 * project: its own folder, or a folder above it that is the current one, or has a package.json or a repository. The home is no project, so
 * a script that lies directly in it gets only the visible files next to it. The test applies to the targets of links.
 */
export function createProjectTest(
  script: string,
  { cwd, env }: { readonly cwd: string; readonly env: Env },
): (path: string) => boolean {
  const home = resolve(followLinks(getUserFolder(env)));
  const own = followLinks(dirname(script));
  const isProject = (folder: string): boolean =>
    folder === own ||
    folder === followLinks(cwd) ||
    ['package.json', '.git'].some((name) => existsSync(join(folder, name)));
  const roots = [own, ...listAncestors(own)].filter((folder) => !contains(folder, home) && isProject(folder));
  return (path) => {
    // A missing path keeps its `..`, which `contains` would take for a name.
    const real = resolve(followLinks(path));
    const isBeside = dirname(real) === own && !basename(real).startsWith('.');
    return isBeside || real.includes('/node_modules/') || roots.some((root) => contains(root, real));
  };
}
