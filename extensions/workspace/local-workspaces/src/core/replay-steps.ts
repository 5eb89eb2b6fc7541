/* The plan of a replay (ADR 28). python/das_replay makes its steps. */
import type { FileChange } from '@das/contracts/file-protocol';
import { getParent } from '@das/kernel';

/** The mode and the times that an entry has after a step. */
export type Settings = Extract<FileChange, { kind: 'attributes' }>['set'];

/** Identifies an entry and its content. Unlike a version, it survives a rename. The numbers are decimal. */
export interface Identity {
  readonly inode: string;
  readonly bytes: string;
  readonly modifiedNs: string;
}

/** The offset and the length of written bytes. A staged file has the ranges one after another. */
export type Range = readonly [offset: number, bytes: number];

/** One call on the real files, with all that shows after a crash whether it was made. */
export type Step = {
  readonly path: string;
  /** For a step that replaces a whole file: it does nothing if another writer has been faster. */
  readonly yields?: true;
} & (
  | { readonly kind: 'folder'; readonly mode: number }
  | {
      readonly kind: 'rename';
      readonly from: string;
      readonly old: Identity | undefined;
      readonly isFolder: boolean;
      readonly replaced: Identity | undefined;
    }
  | { readonly kind: 'remove'; readonly old: Identity | undefined; readonly isFolder: boolean }
  /** Gives a staged file or link its name. */
  | { readonly kind: 'place'; readonly staged: string; readonly replaced: Identity | undefined }
  | {
      readonly kind: 'write';
      /** The path of the file before the replay. */
      readonly origin: string;
      readonly staged: string;
      readonly old: Identity | undefined;
      readonly keptBytes: number;
      readonly bytes: number;
      readonly ranges: readonly Range[];
      readonly set: Settings;
    }
  | {
      readonly kind: 'append';
      readonly staged: string;
      readonly dataBytes: number;
      readonly newMode: number | undefined;
      readonly set: Settings;
    }
  | {
      readonly kind: 'attributes';
      readonly old: Identity | undefined;
      readonly isFolder: boolean;
      readonly set: Settings;
    }
);

/** All that another process needs to complete a replay. It is JSON. */
export interface ReplayPlan {
  /** The name of the file of progress. */
  readonly progress: string;
  readonly batches: readonly (readonly Step[])[];
}

/**
 * Divides steps into batches, after each of which the replay stores its progress. No step of a batch changes the meaning of another one's
 * paths. So the disk shows for each of them whether it was made, and most plans need one flush.
 */
export function divideIntoBatches(steps: readonly Step[]): Step[][] {
  const batches: Step[][] = [];
  // The paths of the last batch, and the folders in which it needs more than a missing name.
  let used = new Set<string>();
  let isClosed = true;
  for (const step of steps) {
    const paths = step.kind === 'rename' ? [step.from, step.path] : [step.path];
    const isAlone = hidesInnerPaths(step);
    if (isClosed || isAlone || (step.kind !== 'attributes' && paths.some((path) => used.has(path)))) {
      batches.push([]);
      used = new Set();
    }
    batches.at(-1)!.push(step);
    for (const path of paths) used.add(path).add(step.kind === 'remove' ? path : getParent(path));
    isClosed = isAlone;
  }
  return batches;
}

const hidesInnerPaths = (step: Step): boolean =>
  (step.kind === 'rename' && step.isFolder) ||
  (step.kind === 'attributes' && step.isFolder && ((step.set.mode ?? 0o700) & 0o700) !== 0o700);
