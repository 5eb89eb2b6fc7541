import type { JobGroup, JobRow, JobRows, JobsEvent } from '@das/contracts';
import { type InfiniteData, useInfiniteQuery, useQuery } from '@tanstack/react-query';
import { client, queries } from '../api.js';
import { useLive } from '../live/connection.js';

/** The filter of the list. All values are strings from the address of the page. */
export interface Filter {
  readonly state: string;
  readonly search: string;
  readonly before: string;
  readonly tenant: string;
}

const groups: readonly string[] = ['running', 'waiting', 'failed', 'succeeded', 'cancelled'] satisfies JobGroup[];
/** Returns the states of the filter. Unknown words in the address are ignored. */
export const parseGroups = ({ state }: Filter): JobGroup[] =>
  state.split(',').filter((group): group is JobGroup => groups.includes(group));

export const rowsPerPage = 100;
/** Interval at which the list is read again while jobs run or change (ms). */
const changingMs = 2_000;
/** The interval at other times (ms). The event stream does not report deleted jobs. */
const quietMs = 10_000;
/** The pause after a read is at least this many times as long as the read, so that long lists and searches hardly slow down jobs. */
const restFactor = 10;
const restMsMax = 15_000;

/** A page of the list, with the time that its request took (ms). */
type Page = JobRows & { readonly ms?: number };

async function readPage(filter: Filter, newest: number | undefined, cursor = ''): Promise<Page> {
  const before = Math.min(Number(filter.before || Infinity), (newest ?? Infinity) + 1);
  const start = performance.now();
  const page = await client.call('GET /v1/jobs?view=row', {
    limit: rowsPerPage,
    state: parseGroups(filter).join(',') || undefined,
    search: filter.search || undefined,
    tenant: filter.tenant || undefined,
    before: before === Infinity ? undefined : before,
    cursor: cursor || undefined,
  });
  return { ...page, ms: performance.now() - start };
}

/** Returns the time until a list is read again (ms). */
function toPauseMs(pages: readonly Page[], isChanging: boolean): number {
  const readMs = pages.reduce((sum, { ms = 0 }) => sum + ms, 0);
  return Math.max(isChanging ? changingMs : quietMs, Math.min(restMsMax, restFactor * readMs));
}

/**
 * Returns the jobs that match the filter, newest first. Further pages are loaded when the user scrolls to the end. All loaded pages are read
 * again and again, because the event stream has room for only some jobs, and knows no filter.
 *
 * With `newest`, the list begins with the job from this time (ms since 1970), so that it does not move while the user reads it. `newer` is
 * then the number of later jobs, up to one page.
 */
export function useRows(filter: Filter, newest: number | undefined) {
  const changedAt = useLive('jobsAt') ?? 0;
  const isChanging = (readAt: number): boolean => readAt - changedAt < changingMs;
  const always = { staleTime: 0, refetchOnWindowFocus: true } as const;
  const query = useInfiniteQuery({
    queryKey: ['rows', filter],
    queryFn: ({ pageParam }) => readPage(filter, newest, pageParam),
    initialPageParam: '',
    getNextPageParam: ({ next }) => next,
    placeholderData: (previous) => previous ?? toFirstPage(filter),
    refetchInterval: ({ state }) => toPauseMs(state.data?.pages ?? [], isChanging(state.dataUpdatedAt)),
    ...always,
  });
  const first = useQuery({
    queryKey: ['first rows', filter],
    queryFn: () => readPage(filter, undefined),
    enabled: newest !== undefined,
    refetchInterval: ({ state }) => toPauseMs(state.data ? [state.data] : [], isChanging(state.dataUpdatedAt)),
    ...always,
  });
  const isNewer = ({ createdAt }: JobRow): boolean => createdAt > (newest ?? Infinity);
  const rows = (query.data?.pages ?? []).flatMap((page) => page.rows).filter((row) => !isNewer(row));
  return { query, rows, newer: first.data?.rows.filter(isNewer).length ?? 0 };
}

/** Returns the newest jobs that the page already knows from the live events. They are shown until the response arrives. */
function toFirstPage(filter: Filter): InfiniteData<Page, string> | undefined {
  const rows = queries.getQueryData<JobsEvent>(['live', 'jobs'])?.rows ?? [];
  if (rows.length === 0 || Object.values(filter).join('') !== '') return undefined;
  return { pages: [{ rows: [...rows].sort((one, other) => other.createdAt - one.createdAt) }], pageParams: [''] };
}

/** The number of jobs by state and hour. The node counts them at most every 10 s. */
export const useSummary = () =>
  useQuery({
    queryKey: ['summary'],
    queryFn: () => client.call('GET /v1/jobs/summary', { hours: 168 }),
    refetchInterval: 15_000,
  });
