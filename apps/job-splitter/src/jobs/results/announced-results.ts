import { type ReadPosition, takeContiguousRows } from '@das/store-core';
import { apiLimits } from '../../shared/config.js';
import type { StoredResults } from '../job-signals.service.js';
import type { RowsPage } from './results.service.js';

/** The rows that follow the earlier ones, and the position after them. */
export interface OrderedPage {
  readonly rows: RowsPage['body']['rows'];
  readonly raw: Uint8Array;
  readonly known: ReadPosition;
}

/** Brings announced commits into the order of their items. So a follower needs no read of the store for each part with small results. */
export class AnnouncedResults {
  /** Ordered by their first items. */
  #commits: StoredResults[] = [];

  constructor(private readonly generation: number) {}

  /** Beyond a limit, the last commits are dropped. The next poll of the store finds them. */
  add(commits: readonly StoredResults[]): void {
    const sorted = [...this.#commits, ...commits].sort((one, other) => one.firstItem - other.firstItem);
    this.#commits = sorted.slice(0, apiLimits.followerCommitsMax);
  }

  /** Forgets the commits that a read of the store has reached. */
  dropBefore(item: number): void {
    this.#commits = this.#commits.filter(({ firstItem }) => firstItem >= item);
  }

  /** Removes the commit that continues at `known`, if there is one. Returns its rows, or `stored` if only the store has them. */
  takeNext(known: ReadPosition): OrderedPage | 'stored' | undefined {
    if ((this.#commits[0]?.firstItem ?? Infinity) > known.reach) return undefined;
    const { generation, output } = this.#commits.shift()!;
    if (generation !== this.generation || output === undefined) return 'stored';
    const rows = output.rows.map((row) => ({ ...row, failed: false }));
    if (rows.some(({ from }, at) => from !== (rows[at - 1]?.to ?? known.reach))) return 'stored';
    return { rows, raw: Buffer.from(output.lines), known: takeContiguousRows(rows, known, true) };
  }
}
