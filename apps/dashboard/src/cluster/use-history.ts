import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { client } from '../api.js';

export type Minutes = 15 | 180 | 1_440;

/** The history of the busy slots, which the node records in steps of at least 2 s. */
export const useHistory = (minutes: Minutes) =>
  useQuery({
    queryKey: ['history', minutes],
    queryFn: () => client.call('GET /v1/history', { minutes }),
    refetchInterval: Math.min(30_000, minutes * 667),
    placeholderData: keepPreviousData,
  });

/**
 * Returns a function that finds the color of a job. A job has the same color in all panels of the page. Only the largest jobs of the last
 * 15 minutes have their own color.
 */
export function useJobColour(): (job: string) => string {
  const jobs = useHistory(15).data?.jobs ?? [];
  const numbers = new Map<string, number>(jobs.map(({ id }, i) => [id, i]));
  return (job) => toColour(numbers.get(job));
}

export const toColour = (number: number | undefined): string =>
  number === undefined ? 'var(--other)' : `var(--job-${number})`;
