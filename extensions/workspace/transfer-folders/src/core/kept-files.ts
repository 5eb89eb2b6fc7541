/* Saves the files of a part whose changes can neither return nor fall back (ADR 30). */
import type { FallbackReason } from '@das/contracts';
import type { FileChange } from '@das/contracts/file-protocol';
import { contains, getParent, listAncestors } from '@das/kernel';
import { type FolderStates, listChangedEntries } from './changes.js';

/** A change that creates an entry in the new folder. `source` is the path under which the item has written it. */
interface KeptChange {
  readonly change: FileChange;
  readonly source?: string;
}

/** Returns the place of a file in a folder of saved files. A file outside the folder of the job has its whole path below `root`. */
export const toKeptPath = (path: string, folder: string, keptIn: string): string =>
  path.startsWith(`${folder}/`) ? keptIn + path.slice(folder.length) : `${keptIn}/root${path}`;

/** Returns whether a fallback concerns an existing file that the job does not name. Further items would probably meet it too. */
export function concernsUnnamedFile({ kind, path = '', detail }: FallbackReason, { before }: FolderStates): boolean {
  const sent = before.get(path);
  if (sent === undefined) return kind === 'changed' && detail === 'unsent';
  return !sent.mayChange && ['changed', 'shared', 'removed', 'unsupported'].includes(kind);
}

/** Returns a log that creates the new and the changed regular files in `keptIn`, which lies below `folder`. It replaces nothing. */
export function listKeptChanges(states: FolderStates, folder: string, keptIn: string): KeptChange[] {
  const files = listChangedEntries(states)
    .filter(([, { kind }]) => kind === 'file')
    .map(([source, entry]) => ({ source, entry, path: toKeptPath(source, folder, keptIn) }));
  const folders = new Set(files.flatMap(({ path }) => listAncestors(getParent(path)).toReversed()));
  const created = [...folders].filter((path) => !contains(path, folder));
  return [
    ...files.map(({ path }): KeptChange => ({ change: { kind: 'expect', path } })),
    ...created.map((path): KeptChange => ({ change: { kind: 'folder', path, mode: 0o700 } })),
    ...files.map(({ source, path, entry: { bytes, mode } }): KeptChange => {
      return {
        source,
        change: { kind: 'create', path, bytes, dataBytes: bytes, set: { mode: mode & 0o777 }, attributes: [] },
      };
    }),
  ];
}
