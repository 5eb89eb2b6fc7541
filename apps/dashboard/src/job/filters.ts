import type { LogLine, PartView } from '@das/contracts';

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

export function matchesLine(line: LogLine, { node, part, text, state }: Filters): boolean {
  return (
    (node === '' || line.node === node) &&
    (state === '' || line.err === (state === 'err')) &&
    matchesPart(line.part, part) &&
    line.text.toLowerCase().includes(text.trim().toLowerCase())
  );
}

export const matchesPartView = (view: PartView, { node, part, state }: Filters): boolean =>
  (node === '' || view.attempts.some((attempt) => attempt.node === node)) &&
  (state === '' || view.state === state) &&
  matchesPart(view.part, part);

/**
 * Returns whether a part contains the item `wanted`, or has an ID that starts with `wanted`. So `map:5-6` also matches the retry
 * `map:5-6~1`.
 */
function matchesPart(id: string, wanted: string): boolean {
  const text = wanted.trim();
  if (!/^\d+$/.test(text)) return id.startsWith(text);
  const [, from, to] = /^map:(\d+)-(\d+)/.exec(id) ?? [];
  return from !== undefined && Number(text) > Number(from) && Number(text) <= Number(to);
}
