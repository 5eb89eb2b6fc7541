import { type FolderRefusal, annotateOption } from '@das/contracts';
import { isInsideFolder, listOutermost, ownPaths, workerHome } from '@das/sandbox';

/** The folders that a node permits. No path contains a link. */
export interface FolderRules {
  /** The node permits all paths that its user can access. */
  readonly permitsOwn: boolean;
  readonly read: readonly string[];
  readonly write: readonly string[];
  /** Places that no job may see. */
  readonly hidden: readonly string[];
  /** False for an old bubblewrap, which cannot mount a folder safely. */
  readonly canShow: boolean;
  /** The sandbox can hide a place within a folder that it shows. */
  readonly canHide: boolean;
  /** The folders that every worker has without a request, at the paths at which it sees them. */
  readonly mounted: { readonly readable: readonly string[]; readonly writable: readonly string[] };
}

/** One path of `--read` or `--write`. `as` is the text of the job, and `path` the place to which its links lead. */
export interface WantedFolder {
  readonly field: FolderRefusal['field'];
  readonly as: string;
  readonly path: string;
}

/**
 * Returns why a job cannot have a folder, or undefined if it can. The reason does not reveal whether a path exists.
 * The hint also permits the job's other folders in `all`, so that one restart of the node is enough.
 */
export function findRefusal(wanted: WantedFolder, rules: FolderRules, all = [wanted]): FolderRefusal | undefined {
  const { field, as, path } = wanted;
  const refuse = (reason: string, hint: string): FolderRefusal => ({ field, message: `${as} ${reason}`, hint });
  const isIn = (folders: readonly string[]): boolean => folders.some((folder) => isInsideFolder(path, folder));
  if ([as, path].some(isReserved))
    return refuse(
      'cannot be shown, because each worker has its own',
      'name another folder, or a folder or file below /tmp',
    );
  const permitted = listPermitted(field, rules);
  if (hasSockets(path) && !isIn(permitted))
    return refuse(
      'can contain the sockets of services, through which a job could leave its sandbox',
      `if the job must use them, start the node again, and add --allow-${field} ${as} to \`das up\` or \`das join\``,
    );
  if (!rules.permitsOwn && !isIn(permitted)) {
    const isLink = permitted.some((folder) => isInsideFolder(as, folder));
    return isLink
      ? refuse('leads through a link out of the permitted folders', `permit its target with --allow-${field}`)
      : refuse(
          `is not permitted for --${field} (permitted: ${permitted.join(', ').slice(0, 300) || 'nothing'})`,
          `start the node again, and add ${formatMissingFlags(all, rules)} to \`das up\` or \`das join\``,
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

const listPermitted = (field: WantedFolder['field'], { read, write }: FolderRules): readonly string[] =>
  field === 'read' ? [...read, ...write] : write;

/** Maximum number of folders that a hint names for each of `--allow-read` and `--allow-write`. */
const flagsShownMax = 3;

const formatMissingFlags = (all: readonly WantedFolder[], rules: FolderRules): string =>
  (['read', 'write'] as const)
    .flatMap((field) =>
      all
        .filter((one) => one.field === field)
        .filter(({ path }) => !listPermitted(field, rules).some((folder) => isInsideFolder(path, folder)))
        .slice(0, flagsShownMax)
        .map(({ as }) => `--allow-${field} ${as}`),
    )
    .join(' ');

/** Refuses all folders if the sandbox cannot show them. */
export const findOldSandbox = ({ field, as }: WantedFolder, { canShow }: FolderRules): FolderRefusal | undefined =>
  canShow
    ? undefined
    : {
        field,
        message: `${as} cannot be shown, because the bubblewrap of the node is too old: it has no option --bind-fd`,
        hint: 'install bubblewrap 0.10 or newer and start the node again, or start it with DAS_SANDBOX=landlock',
      };

/** Returns true if every worker already has a path with this access. */
export const isMounted = ({ mounted }: FolderRules, path: string, isWritable: boolean): boolean =>
  [...mounted.writable, ...(isWritable ? [] : mounted.readable)].some((folder) => isInsideFolder(path, folder));

/**
 * Refuses a writable folder within a read-only one if other jobs can change the path to it. Bubblewrap follows links on the way to a mount
 * point. So such a job could place its own files over the libraries of the fork server, which has more rights than a worker.
 */
export function findUnsafeMount(wanted: readonly WantedFolder[], rules: FolderRules): FolderRefusal | undefined {
  if (!rules.canHide) return undefined;
  const listPaths = (kind: WantedFolder['field']): string[] =>
    wanted.flatMap(({ field, path }) => (field === kind ? [path] : []));
  for (const path of listOutermost(listPaths('write'))) {
    const isAbove = (folder: string): boolean => folder !== path && isInsideFolder(path, folder);
    const outer = [...listPaths('read'), ...rules.mounted.readable].find(isAbove);
    const open = rules.write.find(isAbove);
    if (outer === undefined || open === undefined || isMounted(rules, path, true)) continue;
    return {
      field: 'write',
      message: `${path} cannot be writable within the read-only ${outer}, because other jobs could replace it by a link`,
      hint: `use --write ${open}, or name folders that do not contain each other`,
      annotations: [annotateOption('write', `--write ${open}`, [open])],
    };
  }
  return undefined;
}

const isReserved = (path: string): boolean =>
  path === '/' || path === workerHome || ownPaths.some((folder) => isInsideFolder(path, folder));

/** A read-only mount does not prevent connections to a socket. Desktops mount removable disks in /run/media. */
const hasSockets = (path: string): boolean => isInsideFolder(path, '/run') && !isInsideFolder(path, '/run/media');
