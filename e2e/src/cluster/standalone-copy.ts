import { cpSync, existsSync, mkdirSync, readdirSync, realpathSync, symlinkSync } from 'node:fs';
import { basename, join, relative } from 'node:path';
import { serviceNames } from '@das/contracts';
import { startProcess } from '../support/command-line.js';
import { repository } from '../support/harness.js';

/** The six services must need neither this group of libraries nor the folder `extensions`. */
const deletedGroups = ['libs/launcher'];

/** Copies the sources into `folder` without the deleted groups, and builds the six services there. @throws Error if the build fails. */
export async function buildStandaloneCopy(folder: string): Promise<void> {
  const isKept = (path: string): boolean =>
    !['dist', 'node_modules'].includes(basename(path)) && !deletedGroups.includes(relative(repository, path));
  for (const name of ['apps', 'libs', 'package.json', 'tsconfig.base.json'])
    cpSync(join(repository, name), join(folder, name), { recursive: true, filter: isKept });
  linkPackages(folder);
  const build = [join(repository, 'node_modules/.bin/tsc'), '--build', ...serviceNames.map((name) => `apps/${name}`)];
  const { code, stdout, stderr } = await startProcess(build, folder, process.env).ended;
  if (code !== 0) throw new Error(`the six services cannot be built alone:\n${stdout}${stderr}`);
}

/** Stands in for `npm install`: the packages of others are those of the clone, but our libraries are those of the copy. */
function linkPackages(folder: string): void {
  const installed = join(repository, 'node_modules');
  mkdirSync(join(folder, 'node_modules/@das'), { recursive: true });
  for (const name of readdirSync(installed).filter((one) => one !== '@das'))
    symlinkSync(join(installed, name), join(folder, 'node_modules', name));
  for (const name of readdirSync(join(installed, '@das'))) {
    const project = join(folder, relative(repository, realpathSync(join(installed, '@das', name))));
    if (existsSync(project)) symlinkSync(project, join(folder, 'node_modules/@das', name));
  }
}
