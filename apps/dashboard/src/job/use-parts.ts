import type { JobView } from '@das/contracts';
import { useInfiniteQuery } from '@tanstack/react-query';
import { useEffect } from 'react';
import { client } from '../api.js';
import { type Filters, matchesPartView } from './filters.js';
import { hasEnded } from '../live/use-job.js';

/** Number of parts in one request. */
const pageParts = 1_000;
const pollMs = 5_000;

interface Wanted {
  /** Number of matching parts that the page needs. */
  readonly shown: number;
  /** Maximum number of parts to read in order to find the matching ones. */
  readonly read: number;
}

/** Reads the parts of a job in the order of the items, until enough of them match the filters. */
export function useParts(job: JobView, filters: Filters, wanted: Wanted) {
  const query = useInfiniteQuery({
    queryKey: ['parts', job.id, hasEnded(job)],
    queryFn: ({ pageParam }) =>
      client.call('GET /v1/jobs/{id}/parts', { job: job.id, limit: pageParts, after: pageParam || undefined }),
    initialPageParam: '',
    getNextPageParam: ({ next }) => next,
    // The list is not updated while it contains more than one page. Otherwise, its rows would move while the user reads them.
    refetchInterval: ({ state }) => (hasEnded(job) || (state.data?.pages.length ?? 0) > 1 ? false : pollMs),
  });
  const { data, fetchNextPage, hasNextPage, isFetching } = query;
  const parts = data?.pages.flatMap((page) => page.parts) ?? [];
  const found = parts.filter((part) => matchesPartView(part, filters));
  const isMissing = found.length < wanted.shown && parts.length < wanted.read && hasNextPage && !isFetching;
  useEffect(() => {
    if (isMissing) void fetchNextPage();
  }, [isMissing, fetchNextPage]);
  return { ...query, parts, found };
}
