import type { FileChange } from '@das/contracts/file-protocol';
import { toOneLine } from '@das/kernel';
import type { Step } from '@das/local-workspaces';
import { LRUCache } from 'lru-cache';
import { isWholeContent, toContentStamp } from '../core/last-writers.js';

/** A forgotten path only lets the earlier of two concurrent parts win. */
const pathsMax = 4_096;

/** Follows the files that the parts of a job replace without reading them. */
export class SharedOutputs {
  /** The stamp of the content that a part has last returned to each path. */
  readonly returned = new LRUCache<string, string>({ max: pathsMax });
  #isAnnounced = false;

  constructor(private readonly note: (message: string) => void) {}

  /** Must be called with the steps that a log gets under the lock. Returns the indexes of the changes that have yielded. */
  record(log: readonly FileChange[], steps: readonly Step[]): number[] {
    const yielding = new Set(log.flatMap((change) => (change.kind === 'expect' && change.yields ? change.path : [])));
    const made = new Set(steps.flatMap(({ path, yields }) => (yields ? path : [])));
    return log.flatMap((change, index) => {
      if (!isWholeContent(change) || !yielding.has(change.path)) return [];
      if (made.has(change.path)) this.returned.set(change.path, toContentStamp(change.bytes, change.set.modifiedNs));
      else this.#announce(change.path);
      return made.has(change.path) ? [] : index;
    });
  }

  #announce(path: string): void {
    if (this.#isAnnounced) return;
    this.#isAnnounced = true;
    this.note(
      `${toOneLine(path)} was written again while a remote item replaced it, so the content of that item is dropped`,
    );
  }
}
