/* Parts that end together are checked against one state of the disk (ADR 28). So none of them may depend on the changes of another. */
import type { FileChange } from '@das/contracts/file-protocol';
import { getParent } from '@das/kernel';

/** The paths on which the check and the replay of a log depend. */
export interface UsedNames {
  /** The log needs or changes the state of these paths, and of all below them. */
  readonly exclusive: ReadonlySet<string>;
  /** These only have to be folders, or to become folders. */
  readonly shared: ReadonlySet<string>;
}

/** Limits the time for which a group holds the lock. */
const partsMax = 64;
/** A log with more folders commits alone. A hostile one could name millions. */
const foldersMax = 4_096;
const allNames: UsedNames = { exclusive: new Set(['/']), shared: new Set(['/']) };

/** Some file systems have several spellings for one name. */
const unifySpelling = (path: string): string => path.normalize().toUpperCase();

/** Returns the paths that decide whether a log can join a group. */
export function listUsedNames(log: readonly FileChange[]): UsedNames {
  const exclusive = new Set<string>();
  const shared = new Set<string>();
  for (const change of log) {
    const isShared = change.kind === 'folder' || (change.kind === 'expect' && change.seen === 'folder');
    for (const path of (change.kind === 'rename' ? [change.from, change.path] : [change.path]).map(unifySpelling)) {
      if (!isShared) exclusive.add(path);
      for (let folder = isShared ? path : getParent(path); !shared.has(folder); folder = getParent(folder))
        shared.add(folder);
    }
    if (shared.size > foldersMax) return allNames;
  }
  return { exclusive, shared };
}

type Part = { readonly names: UsedNames };

export const mayJoinGroup = (group: readonly Part[], part: Part): boolean =>
  group.length < partsMax && !group.some(({ names }) => areInConflict(names, part.names));

const areInConflict = (one: UsedNames, other: UsedNames): boolean =>
  overlap(one.exclusive, other.exclusive) ||
  overlap(one.exclusive, other.shared) ||
  overlap(one.shared, other.exclusive);

const overlap = (one: ReadonlySet<string>, other: ReadonlySet<string>): boolean =>
  one.size > other.size ? overlap(other, one) : [...one].some((path) => other.has(path));
