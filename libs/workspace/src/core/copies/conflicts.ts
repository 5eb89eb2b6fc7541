import type { CopyRefusal, FileChange, FileEntry, Zone } from '@das/contracts';

/** The path that a change names, as it is now. */
export interface Target {
  readonly zone: Zone;
  readonly entry: Pick<FileEntry, 'kind' | 'links' | 'version'> | undefined;
  /** The entry belongs to the submitter. */
  readonly isOwn: boolean;
  /** For a missing path: its folder exists, or an earlier change creates it. */
  readonly canBeCreated: boolean;
  /** `repeated`: the job has returned the path, but from the same part or with the same content. */
  readonly history: 'new' | 'repeated' | 'returned';
}

/** Returns why a change cannot be made exactly as the item has made it, or undefined if it can. */
export function findConflict(change: FileChange, target: Target): CopyRefusal | undefined {
  const { kind, path, seen } = change;
  const { entry, history } = target;
  if (target.zone !== 'work') return { kind: 'write', path };
  // Every part can run `mkdir -p`, and the version of a folder changes with the files of other parts.
  if (entry?.kind === 'folder' && kind !== 'file') return undefined;
  if (history === 'returned') return { kind: 'shared', path };
  const isAsSeen = entry?.version === seen && (entry !== undefined || (kind !== 'removal' && target.canBeCreated));
  if (!isAsSeen) return { kind: history === 'new' ? 'changed' : 'shared', path };
  const detail = entry && findObstacle(kind, entry, target.isOwn);
  return detail === undefined ? undefined : { kind: 'unsupported', path, detail };
}

function findObstacle(
  change: FileChange['kind'],
  entry: NonNullable<Target['entry']>,
  isOwn: boolean,
): string | undefined {
  if (change === 'folder') return 'replaces a file with a folder';
  if (entry.kind === 'folder') return 'replaces a folder with a file';
  if (entry.kind === 'other') return 'changes a pipe, a socket or a device';
  if (entry.links > 1) return 'changes a file with several hard links';
  return change === 'file' && !isOwn ? 'changes a file of another user' : undefined;
}
