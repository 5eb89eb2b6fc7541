import { realpath } from 'node:fs/promises';
import { basename, dirname, relative } from 'node:path';
import { isOutside } from '@das/bundles';
import { listPrivatePlaces } from '@das/platform/basics';
import { type GlobalOptions, resolveOwnHome } from '../client/endpoint.js';
import { formatShellWords } from '../core/format.js';
import { UsageError } from '../core/parse.js';
import type { ProcessIo } from '../process-io.js';
import { type FolderOptions, resolveFolders } from './node-paths.js';

/** The local files that a table may name. A table can come from a stranger, so it must not choose freely. No path contains a link. */
export interface FileScope {
  readonly permitted: readonly string[];
  readonly hidden: readonly string[];
}

const field = '--file-columns';

/** Permits the current folder and the paths of `--read` and `--write`. */
export async function openFileScope(
  options: GlobalOptions & FolderOptions,
  io: Pick<ProcessIo, 'cwd' | 'env'>,
): Promise<FileScope> {
  const { read = [], write = [] } = resolveFolders(options, io);
  const hidden = [...(await listPrivatePlaces(io.env)), resolveOwnHome(options, io), io.env['DAS_TOKEN_FILE']];
  return { permitted: await resolveAll([io.cwd, ...read, ...write]), hidden: await resolveAll(hidden) };
}

/** Also permits the folder of a table. */
export const withFolder = async (scope: FileScope, folder: string): Promise<FileScope> => ({
  ...scope,
  permitted: [...scope.permitted, ...(await resolveAll([folder]))],
});

/** Follows the links in the paths that exist. */
const resolveAll = async (paths: readonly (string | undefined)[]): Promise<string[]> =>
  (await Promise.all(paths.map(async (path) => (path ? realpath(path).catch(() => []) : [])))).flat();

/** `path` contains no link. `subject` begins the message. @throws UsageError if a table may not name this file. */
export function checkNamedFile(path: string, { permitted, hidden }: FileScope, subject: string): void {
  if (hidden.some((place) => !isOutside(relative(place, path))) || path.split('/').includes('.das'))
    throw new UsageError(`${subject}, but ${path} is never sent, because its folder can contain keys`, {
      field,
      hint: 'if you trust the table, copy the file next to it, and name the copy',
    });
  const inner = permitted.map((folder) => relative(folder, path)).filter((name) => !isOutside(name));
  if (inner.some((name) => !/(^|\/)\./.test(name))) return;
  const isFolderWide =
    ['/', '/tmp'].includes(dirname(path)) || hidden.some((place) => place.startsWith(`${dirname(path)}/`));
  const option = formatShellWords(['--read', isFolderWide || basename(path).startsWith('.') ? path : dirname(path)]);
  const [reason, otherwise] =
    inner.length > 0
      ? ['hidden', 'copy it next to the table']
      : ["outside the table's folder and the current folder", 'run das in a folder that contains it'];
  throw new UsageError(`${subject}, but ${path} is ${reason}`, {
    field,
    hint: `if you want to send this file, ${otherwise}; or, if the nodes have this path too, add ${option}`,
  });
}
