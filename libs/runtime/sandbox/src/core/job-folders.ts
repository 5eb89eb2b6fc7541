/** A folder or file of the host that a job may use. */
export interface ShownFolder {
  /** The path without links. A sandbox refuses to start a worker if the path contains a link by then. */
  readonly path: string;
  readonly isWritable: boolean;
}

/** The folders of the host that only the workers of one job see. */
export interface JobFolders {
  /** Jobs do not share a sandbox, because a folder can be replaced between two jobs. */
  readonly job: string;
  readonly shown: readonly ShownFolder[];
  /** Places within the shown folders that workers must not see. Only bubblewrap can hide them. */
  readonly hidden: ReadonlyArray<{ readonly path: string; readonly isFolder: boolean }>;
  /** The paths that the job has requested, with the shown paths to which they lead. */
  readonly requested: ReadonlyArray<ShownFolder & { readonly as: string }>;
  /** The home folder of the node's user. */
  readonly home: string;
}

/** Returns true if `path` is `folder` or is below it. Compares only the texts. */
export const isInsideFolder = (path: string, folder: string): boolean =>
  path === folder || path.startsWith(`${folder}/`);

/** Returns the paths that are not below another one of them, each once. */
export const listOutermost = (paths: readonly string[]): string[] =>
  [...new Set(paths)].filter((path) => !paths.some((other) => other !== path && isInsideFolder(path, other)));

/** Returns the links that lead from the requested paths to the shown ones. Omits those that `mounted` folders of the host already contain. */
export function listAliases({ requested }: JobFolders, mounted: readonly string[]): { path: string; link: string }[] {
  const paths = listOutermost(requested.map(({ as }) => as));
  const overlaps = (path: string): boolean =>
    mounted.some((folder) => isInsideFolder(path, folder) || isInsideFolder(folder, path));
  return paths.flatMap((path) => {
    const link = requested.find(({ as }) => as === path)?.path;
    return link === undefined || overlaps(path) ? [] : [{ path, link }];
  });
}
