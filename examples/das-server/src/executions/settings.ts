import type { AtomTable } from '../core/atom-table.js';

export interface ServerSettings {
  readonly table: AtomTable;
  /** The time for which each query is silent before its search begins (ms). With `Infinity`, the query engine is down. */
  readonly latencyMs: number;
  /** A larger bundle of answers is lost. */
  readonly bundleBytesMax: number;
  /** The pause after each bundle (ms). @default 0 */
  readonly bundlePauseMs?: number;
  /** The number of answers after which the stream of a query stays silent. Counts still work. */
  readonly engineLostAfter?: number | undefined;
}

/** The injection token of {@link ServerSettings}. */
export const SERVER_SETTINGS = Symbol('ServerSettings');
