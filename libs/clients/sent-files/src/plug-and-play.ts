/* With Plug'n'Play, Yarn keeps packages in archives that only its own loader can read, so a bundle cannot take them. */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { InvalidBundleError } from '@das/bundles';
import { isInstalled } from './npm-packages.js';

/** The files in which Yarn lists the packages of a project. The second one exists only with `pnpEnableInlining: false`. */
const packageListNames = ['.pnp.cjs', '.pnp.data.json'];

/** Returns the folder of the project if a file in `folder` finds the package only through Plug'n'Play. @throws file system errors. */
export function findPlugAndPlay(name: string, folder: string): string | undefined {
  const project = findProject(folder);
  if (project === undefined || isInstalled(name, folder)) return undefined;
  // A package that Yarn does not list is not installed at all, and can be optional.
  const lists = packageListNames.map((list) => join(project, list)).filter((path) => existsSync(path));
  return lists.some((path) => readFileSync(path, 'utf8').includes(`["${name}",`)) ? project : undefined;
}

/** @throws InvalidBundleError if a file in `folder` finds the package only through Plug'n'Play. */
export function checkPlugAndPlay(name: string, folder: string): void {
  const project = findPlugAndPlay(name, folder);
  if (project === undefined) return;
  throw new InvalidBundleError(
    `the package ${name} cannot be sent to a sandbox, because Yarn has installed it with Plug'n'Play; ` +
      `add the line "nodeLinker: node-modules" to ${join(project, '.yarnrc.yml')}, and run yarn install`,
    'packages in node_modules',
  );
}

function findProject(folder: string): string | undefined {
  if (existsSync(join(folder, '.pnp.cjs'))) return folder;
  return dirname(folder) === folder ? undefined : findProject(dirname(folder));
}
