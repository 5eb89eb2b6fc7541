import type { BigIntStats } from 'node:fs';
import { transferInputsMax } from '@das/contracts/file-protocol';
import { tryOr } from '@das/kernel';
import type { Step } from '@das/local-workspaces';
import { toInodeKey } from '@das/private-files';
import { LRUCache } from 'lru-cache';
import { type Walker, withWalker } from '../walker.js';

/** A file that this machine changes gets another stamp. */
const toStamp = (stats: BigIntStats): string =>
  `${toInodeKey(stats)} ${stats.birthtimeNs} ${stats.size} ${stats.mtimeNs}`;

/**
 * The files that came entirely from the hosts of this job. They are no secret from hosts, even with the mode that `mktemp` gives them. No
 * folder counts, because its mode also protects the files that the person puts there.
 */
export class HostResults {
  readonly #stamps = new LRUCache<string, true>({ maxSize: 2 * transferInputsMax, sizeCalculation: () => 1 });
  /** For each running replay: the paths of its results, each with the stamp of the entry that it replaces. Other parts list them meanwhile. */
  readonly #replays = new Map<object, Map<string, string | undefined>>();

  has(path: string, stats: BigIntStats | undefined): boolean {
    if (stats?.isFile() !== true) return false;
    const stamp = toStamp(stats);
    if (this.#stamps.get(stamp)) return true;
    return [...this.#replays.values()].some((paths) => paths.has(path) && paths.get(path) !== stamp);
  }

  /** Must precede the replay of a part. A step that only changes or moves a file of the person makes no result. @throws file system errors. */
  expect(part: object, steps: readonly Step[]): void {
    const paths = new Map<string, string | undefined>();
    withWalker((walker) => {
      for (const step of steps) {
        const source = step.kind === 'rename' ? step.from : step.path;
        const isNew = step.kind === 'place' || paths.has(source);
        const isResult = isNew || (step.kind !== 'remove' && this.#isMadeByHost(walker, source, step));
        const { stats } = walker.find(step.path);
        if (isResult) paths.set(step.path, stats && !this.has(step.path, stats) ? toStamp(stats) : undefined);
        else paths.delete(step.path);
      }
    });
    this.#replays.set(part, paths);
  }

  /** Must follow {@link expect}, also if the part has got no record. */
  settle(part: object, isRecorded: boolean): void {
    const paths = this.#replays.get(part);
    this.#replays.delete(part);
    if (paths === undefined || !isRecorded) return;
    withWalker((walker) => {
      for (const [path, replaced] of paths) {
        const stats = tryOr(() => walker.find(path).stats, undefined);
        if (stats !== undefined && toStamp(stats) !== replaced) this.#stamps.set(toStamp(stats), true);
      }
    });
  }

  /** An append creates a missing file. */
  #isMadeByHost(walker: Walker, path: string, { kind }: Step): boolean {
    const { stats } = walker.find(path);
    return stats === undefined ? kind === 'append' : this.has(path, stats);
  }
}
