import { type PartView, matchesPart } from '@das/contracts';
import type { LogFilter } from '../live/use-log.js';

/** Filters of logs and parts. An empty text matches everything. */
export interface Filters {
  readonly node: string;
  /** Number of an item, from 1, or the ID of a part. */
  readonly part: string;
  readonly text: string;
  /** For logs, the stream: `out` or `err`. For parts, the state of the part. */
  readonly state: string;
}

/** Reads the filters from the address of the page, so that a link can contain them. */
export const readFilters = (query: URLSearchParams): Filters => ({
  node: query.get('node') ?? '',
  part: query.get('part') ?? '',
  text: query.get('text') ?? '',
  state: query.get('state') ?? '',
});

export const isFiltered = (filters: Filters): boolean => Object.values(filters).some((value) => value !== '');

/** Returns the filters of a request for log lines. The node applies them, because the page has only the newest lines. */
export const toLogFilter = ({ node, part, text, state }: Filters): LogFilter => ({
  node: node || undefined,
  part: part.trim() || undefined,
  search: text.trim() || undefined,
  stream: state === '' ? undefined : state === 'err' ? 'stderr' : 'stdout',
});

export const matchesPartView = (view: PartView, { node, part, state }: Filters): boolean =>
  (node === '' || view.attempts.some((attempt) => attempt.node === node)) &&
  (state === '' || view.state === state) &&
  matchesPart(view.part, part);
