import { existsSync, lstatSync, readlinkSync } from 'node:fs';
import { chmod, lchown, mkdir, symlink } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import type { SandboxMode } from '@das/contracts';
import { type BindMount, workerHome } from '../core/bwrap-args.js';
import { isInsideFolder, listOutermost } from '../core/job-folders.js';
import type { LaunchContext, Launcher } from '../launch/launcher.js';

/** Folders with programs and libraries on all supported systems. */
export const systemPaths = ['/usr', '/bin', '/sbin', '/lib', '/lib32', '/lib64', '/libx32'];

/** Returns the system's folders, and those folders of `more` that are outside of the system's folders. */
export function listSystemFolders(more: readonly string[]): BindMount[] {
  const system = systemPaths.filter((path) => existsSync(path)).map(toBindMount);
  const others = more.filter((path) => existsSync(path) && !systemPaths.some((folder) => isInsideFolder(path, folder)));
  return [...system, ...[...new Set(others)].sort().map((path) => ({ path }))];
}

function toBindMount(path: string): BindMount {
  return lstatSync(path).isSymbolicLink() ? { path, link: readlinkSync(path) } : { path };
}

/** The links are not in the working directory, where they could collide with the files of the job. */
const linksFolder = '.das-home';

/** Returns a launcher in whose workers `~` leads to the folders of the job that are in the home of the node's user. */
export const withHomeLinks = (launcher: Launcher, layer: SandboxMode): Launcher => ({
  sharesUserNamespace: launcher.sharesUserNamespace,
  async launch(command, context) {
    const home = context.folders && (await prepareHome(context, layer === 'bwrap'));
    return launcher.launch(home === undefined ? command : { ...command, env: { ...command.env, HOME: home } }, context);
  },
});

/** Returns the HOME of a worker, or undefined if it stays unchanged. No process uses the worker's folder yet, so no link can mislead this. */
async function prepareHome(context: LaunchContext, hasMounts: boolean): Promise<string | undefined> {
  const { folders, folder, account } = context;
  if (folders === undefined) return undefined;
  const { home, requested } = folders;
  const paths = listOutermost(requested.map(({ as }) => as));
  if (paths.some((path) => isInsideFolder(home, path))) return home;
  const inHome = paths.filter((path) => isInsideFolder(path, home));
  if (inHome.length === 0) return undefined;
  const root = join(folder, hasMounts ? 'tmp' : '', linksFolder);
  for (const path of inHome) {
    const link = join(root, relative(home, path));
    await mkdir(dirname(link), { recursive: true });
    await symlink(path, link);
    for (let parent = dirname(link); parent !== folder; parent = dirname(parent)) {
      await chmod(parent, 0o700);
      if (account !== undefined) await lchown(parent, account.uid, account.gid);
    }
  }
  return hasMounts ? join(workerHome, linksFolder) : root;
}
