import type { FolderRefusal } from '@das/contracts';
import { isInsideFolder, ownPaths, workerHome } from '@das/sandbox';

/** What a node permits. No path contains a link. */
export interface FolderRules {
  /** The node permits all paths that its user can access. */
  readonly permitsOwn: boolean;
  readonly read: readonly string[];
  readonly write: readonly string[];
  /** Places that no job may see. */
  readonly hidden: readonly string[];
  /** The sandbox can hide a place within a folder that it shows. */
  readonly canHide: boolean;
}

/** One path of `--read` or `--write`. `as` is the text of the job, and `path` the place to which its links lead. */
export interface WantedFolder {
  readonly field: FolderRefusal['field'];
  readonly as: string;
  readonly path: string;
}

/** Returns why a job cannot have a folder, or undefined if it can. The reason does not reveal whether a path exists. */
export function findRefusal({ field, as, path }: WantedFolder, rules: FolderRules): FolderRefusal | undefined {
  const refuse = (reason: string, hint: string): FolderRefusal => ({ field, message: `${as} ${reason}`, hint });
  const isIn = (folders: readonly string[]): boolean => folders.some((folder) => isInsideFolder(path, folder));
  if ([as, path].some(isReserved))
    return refuse(
      'cannot be shown, because each worker has its own',
      'name another folder, or a folder or file below /tmp',
    );
  const permitted = field === 'read' ? [...rules.read, ...rules.write] : rules.write;
  if (!rules.permitsOwn && !isIn(permitted)) {
    const isLink = permitted.some((folder) => isInsideFolder(as, folder));
    return isLink
      ? refuse('leads through a link out of the permitted folders', `permit its target with --allow-${field}`)
      : refuse(
          `is not permitted for --${field} (permitted: ${permitted.join(', ').slice(0, 300) || 'nothing'})`,
          `start the node again, and add --allow-${field} ${as} to \`das up\` or \`das join\``,
        );
  }
  if (isIn(rules.hidden))
    return refuse('is always hidden from jobs, because it can contain keys', 'copy the files to another folder');
  const inner = rules.hidden.find((place) => isInsideFolder(place, path));
  if (inner === undefined || rules.canHide) return undefined;
  return refuse(
    `contains ${inner}, which only the sandbox bwrap can hide`,
    `name the folders or files in ${as} that the job needs`,
  );
}

const isReserved = (path: string): boolean =>
  path === '/' || path === workerHome || ownPaths.some((folder) => isInsideFolder(path, folder));
