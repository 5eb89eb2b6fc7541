import type { JobGroup, JobRows, JobsEvent } from '@das/contracts';
import { type InfiniteData, useInfiniteQuery, useQuery } from '@tanstack/react-query';
import { client, queries } from '../api.js';

/** The filter of the list. All values are strings from the address of the page. */
export interface Filter {
  readonly state: string;
  readonly search: string;
  readonly before: string;
}

const groups: readonly string[] = ['running', 'waiting', 'failed', 'succeeded', 'cancelled'] satisfies JobGroup[];
/** Returns the states of the filter. Unknown words in the address are ignored. */
export const parseGroups = ({ state }: Filter): JobGroup[] =>
  state.split(',').filter((group): group is JobGroup => groups.includes(group));

const rowsPerPage = 100;

/** The jobs that match the filter, newest first. Further pages are loaded when the user scrolls to the end. */
export const useRows = (filter: Filter) =>
  useInfiniteQuery({
    queryKey: ['rows', filter],
    queryFn: ({ pageParam }) =>
      client.call('GET /v1/jobs?view=row', {
        limit: rowsPerPage,
        state: parseGroups(filter).join(',') || undefined,
        search: filter.search || undefined,
        before: filter.before === '' ? undefined : Number(filter.before),
        cursor: pageParam || undefined,
      }),
    initialPageParam: '',
    getNextPageParam: ({ next }) => next,
    placeholderData: (previous) => previous ?? toFirstPage(filter),
  });

/** Returns the newest jobs that the page already knows from the live events. They are shown until the response arrives. */
function toFirstPage({ state, search, before }: Filter): InfiniteData<JobRows, string> | undefined {
  const rows = queries.getQueryData<JobsEvent>(['live', 'jobs'])?.rows ?? [];
  if (rows.length === 0 || `${state}${search}${before}` !== '') return undefined;
  return { pages: [{ rows: [...rows].sort((one, other) => other.createdAt - one.createdAt) }], pageParams: [''] };
}

/** The number of jobs by state and hour. The node counts them at most every 10 s. */
export const useSummary = () =>
  useQuery({
    queryKey: ['summary'],
    queryFn: () => client.call('GET /v1/jobs/summary', { hours: 168 }),
    refetchInterval: 15_000,
  });
