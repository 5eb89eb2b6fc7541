/*
 * GNU parallel runs an item on copies of its inputs, and fetches only the files of `--return`. These functions give both kinds of host that
 * effect (ADR 30). `copies` has the inputs that `--return` does not name. No removal returns, whichever file it concerns.
 */
import type { FileChange } from '@das/contracts/file-protocol';
import { type FolderStates, isUntouched } from './changes.js';

/** Returns the entries of a transfer folder that were sent, and that an item has changed or replaced. */
export const listChangedInputs = ({ before, after }: FolderStates): string[] =>
  [...before].flatMap(([path, { placed }]) => (isUntouched(placed, after.get(path) ?? placed) ? [] : path));

/** Returns the states of a transfer folder as if the items had removed nothing, and had left the copies alone. */
export function restoreInputs(states: FolderStates, copies: ReadonlySet<string>): FolderStates {
  const after = new Map(states.after);
  for (const [path, { placed }] of states.before) if (copies.has(path) || !after.has(path)) after.set(path, placed);
  return { ...states, after };
}

/** Returns the paths that the log of a mount changes, and that can have existed before. */
export function listChangedPaths(log: readonly FileChange[]): string[] {
  const free = new Set(log.flatMap((change) => (change.kind === 'expect' && !change.seen ? change.path : [])));
  const changed = log.filter(({ kind, path }) => kind !== 'expect' && kind !== 'remove' && !free.has(path));
  return [...new Set(changed.map(({ path }) => path))];
}

/** Returns the log of a mount without its removals, and without the changes of the copies. The mount has made each rename a new file. */
export function discardInputChanges<Entry extends { readonly change: FileChange }>(
  log: readonly Entry[],
  copies: ReadonlySet<string>,
): Entry[] {
  const kept = log.filter(({ change }) => change.kind !== 'remove' && !copies.has(change.path));
  return kept.map((entry) => {
    const { change } = entry;
    if (change.kind !== 'link') return entry;
    // A hard link names its file by the index in the log. If that name is discarded, the link gets the content.
    const first = log[change.file]!;
    const file = kept.indexOf(first);
    return file < 0
      ? { ...first, change: { ...first.change, path: change.path } }
      : { ...entry, change: { ...change, file } };
  });
}
