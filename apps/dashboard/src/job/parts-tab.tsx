import type { JobView, PartView } from '@das/contracts';
import { useInfiniteQuery } from '@tanstack/react-query';
import { useEffect, useState } from 'react';
import { client } from '../api.js';
import { formatCount, formatNumber, formatShortTime } from '../format.js';
import { hasEnded } from '../live/use-job.js';
import { Button, Failed, Loading, Panel } from '../ui/panel.js';
import ui from '../ui/ui.module.css';
import { DataTable } from '../ui/data-table.js';
import { FilterFields, useFilters } from './filter-fields.js';
import { isFiltered, matchesPartView, type Filters } from './filters.js';
import styles from './job.module.css';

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
function useParts(job: JobView, filters: Filters, wanted: Wanted) {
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

/**
 * Each click on "Show more parts" adds up to `shown` rows. To find parts that match the filters, the page reads up to `read` more parts.
 */
const step = { shown: 200, read: 20_000 };

const states: Readonly<Record<string, string>> = {
  '': 'All states',
  pending: 'Pending',
  assigned: 'Assigned',
  committed: 'Committed',
  failed: 'Failed',
  cancelled: 'Cancelled',
};

/**
 * Lists each part with its attempts, in the order of the items. The table contains the same data as the timeline, for people who use a
 * keyboard or a screen reader.
 */
export function PartsTab({ job }: { readonly job: JobView }) {
  const filters = useFilters();
  const [steps, setSteps] = useState(1);
  const wanted = { shown: steps * step.shown, read: steps * step.read };
  const { data, error, refetch, parts, found, hasNextPage, isFetching } = useParts(job, filters, wanted);
  const shown = found.slice(0, wanted.shown);
  const read = `${hasNextPage ? 'the first ' : ''}${formatCount(parts.length, 'part')}`;
  const note = isFiltered(filters) ? `${formatNumber(found.length)} of ${read}` : read;
  return (
    <Panel
      title="Parts"
      note={data && (shown.length < found.length ? `${note}, ${formatNumber(shown.length)} shown` : note)}
      actions={
        <div className={`${ui.end} ${styles.actions}`}>
          <FilterFields what="parts" filters={filters} states={states} nodes={[]} />
        </div>
      }
    >
      {data === undefined && (error === null ? <Loading /> : <Failed error={error} retry={() => void refetch()} />)}
      {data !== undefined && found.length === 0 && (
        <p className={ui.message}>{parts.length === 0 ? 'The job has no parts yet.' : 'No part matches.'}</p>
      )}
      {shown.length > 0 && <PartsTable parts={shown} />}
      {(hasNextPage || shown.length < found.length) && (
        <Button plain className={styles.more} disabled={isFetching} onClick={() => setSteps(steps + 1)}>
          Show more parts
        </Button>
      )}
    </Panel>
  );
}

function PartsTable({ parts }: { readonly parts: readonly PartView[] }) {
  return (
    <DataTable label="Table of parts" columns={['Part', 'Items', 'State', 'Node', 'Duration', 'Attempts']}>
      {parts.map((part) => (
        <tr key={part.part}>
          <td>
            <code>{part.part}</code>
          </td>
          <td>{part.kind === 'map' ? formatRange(part) : ''}</td>
          <td className={part.state === 'failed' ? styles.error : undefined}>{part.state}</td>
          <td>{part.attempts.at(-1)?.node}</td>
          <td>{part.busyMs === undefined ? '' : formatShortTime(part.busyMs)}</td>
          <td>{describeAttempts(part)}</td>
        </tr>
      ))}
    </DataTable>
  );
}

/** Counts the items from 1, like the timeline and the filter of this table. */
const formatRange = ({ from, to }: PartView): string =>
  to - from === 1 ? formatNumber(to) : `${formatNumber(from + 1)} to ${formatNumber(to)}`;

/** Returns the number of attempts, and the reason of each attempt that ended without a commit. */
function describeAttempts({ attempts }: PartView): string {
  const ended = attempts.flatMap(({ node, reason }) => (reason === undefined ? [] : [`${node}: ${reason}`]));
  return [formatNumber(attempts.length), ...ended].join('; ');
}
