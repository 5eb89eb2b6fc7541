import { type Virtualizer, useVirtualizer, useWindowVirtualizer } from '@tanstack/react-virtual';
import { useEffect, useLayoutEffect, useMemo, useRef, useState, useSyncExternalStore, type RefObject } from 'react';
import type { JobRow } from '@das/contracts';
import { NoJobs } from '../cluster/jobs-panel.js';
import { formatHour, formatNumber } from '../format.js';
import { useLive, useNodeTime } from '../live/connection.js';
import { Button, Failed, Loading } from '../ui/panel.js';
import ui from '../ui/ui.module.css';
import { JobListRow } from './job-list-row.js';
import styles from './jobs.module.css';
import { mergeRows } from './merge-rows.js';
import { type Filter, parseGroups, useRows } from './use-rows.js';

/** Below this width, the rows of a list have two lines. */
const phone = window.matchMedia('(max-width: 640px)');

const subscribe = (listener: () => void): (() => void) => {
  phone.addEventListener('change', listener);
  return () => phone.removeEventListener('change', listener);
};
const useIsPhone = (): boolean => useSyncExternalStore(subscribe, () => phone.matches);

/**
 * The live events contain only a limited number of new jobs. So when this number of new jobs has arrived, the page requests the list again.
 */
const newerMax = 40;

/** The list of jobs. Only the visible rows are rendered. */
export function JobList({ filter }: { readonly filter: Filter }) {
  const query = useRows(filter);
  const live = useLive('jobs')?.rows;
  const [isAtTop, setAtTop] = useState(true);
  const loaded = useMemo(() => query.data?.pages.flatMap(({ rows }) => rows) ?? [], [query.data]);
  const { rows, newer } = useMemo(() => mergeRows(loaded, live ?? [], parseGroups(filter)), [loaded, live, filter]);
  const isOpenEnded = filter.search === '' && filter.before === '';
  const added = isOpenEnded ? newer : [];
  const { refetch } = query;
  const isOutdated = isAtTop && added.length >= newerMax;
  useEffect(() => {
    if (isOutdated) void refetch();
  }, [isOutdated, refetch]);
  if (query.data === undefined)
    return query.error === null ? <Loading /> : <Failed error={query.error} retry={() => void refetch()} />;
  const shown = isAtTop ? [...added, ...rows] : rows;
  const searchedBack = query.data.pages.at(-1)?.searchedBack;
  const isFiltered = !isOpenEnded || filter.state !== '';
  if (shown.length === 0 && searchedBack === undefined)
    return isFiltered ? <p className={ui.message}>No job matches these filters.</p> : <NoJobs hasJobs={false} />;
  return (
    <>
      {!isAtTop && added.length > 0 && <NewerButton count={added.length} />}
      <Rows
        rows={shown}
        onScroll={setAtTop}
        onEnd={() => query.hasNextPage && searchedBack === undefined && !query.isFetching && void query.fetchNextPage()}
      />
      {searchedBack !== undefined && (
        <div className={ui.message}>
          <p>All jobs since {formatHour(searchedBack)} were searched.</p>
          <Button small disabled={query.isFetching} onClick={() => void query.fetchNextPage()}>
            Search older jobs
          </Button>
        </div>
      )}
    </>
  );
}

function NewerButton({ count }: { readonly count: number }) {
  const scroll = (): void => {
    document.getElementById('job-rows')?.scrollTo({ top: 0 });
    window.scrollTo({ top: 0 });
  };
  return (
    <Button small strong className={styles.newer} onClick={scroll}>
      {formatNumber(count)} newer
    </Button>
  );
}

interface RowsProps {
  readonly rows: readonly JobRow[];
  /** Called when the user scrolls. `isAtTop` is true if the first row is visible. */
  readonly onScroll: (isAtTop: boolean) => void;
  readonly onEnd: () => void;
}

const heights = { wide: 37, phone: 61 } as const;

/**
 * Renders only the rows that are visible. On a wide page, the list has its own scroll bar. On a narrow page, the list is as high as all of
 * its rows, and the window scrolls. So the window determines which rows are visible.
 */
const Rows = (props: RowsProps) => (useIsPhone() ? <PageRows {...props} /> : <BoxRows {...props} />);

function BoxRows(props: RowsProps) {
  const box = useRef<HTMLDivElement>(null);
  const virtualizer = useVirtualizer({
    count: props.rows.length,
    getScrollElement: () => box.current,
    estimateSize: () => heights.wide,
    overscan: 5,
    getItemKey: (i) => props.rows[i]?.id ?? i,
  });
  return <Table {...props} virtualizer={virtualizer} box={box} start={0} isPhone={false} />;
}

function PageRows(props: RowsProps) {
  const box = useRef<HTMLDivElement>(null);
  const [start, setStart] = useState(0);
  useLayoutEffect(() => setStart(box.current?.offsetTop ?? 0), []);
  const virtualizer = useWindowVirtualizer({
    count: props.rows.length,
    estimateSize: () => heights.phone,
    overscan: 5,
    scrollMargin: start,
    getItemKey: (i) => props.rows[i]?.id ?? i,
  });
  return <Table {...props} virtualizer={virtualizer} box={box} start={start} isPhone />;
}

interface TableProps extends RowsProps {
  readonly virtualizer: Virtualizer<HTMLDivElement, Element> | Virtualizer<Window, Element>;
  readonly box: RefObject<HTMLDivElement | null>;
  readonly start: number;
  readonly isPhone: boolean;
}

const columns = ['State', 'Job', 'Items', 'Summary', 'Took', 'Submitted'] as const;

function Table({ rows, onScroll, onEnd, virtualizer, box, start, isPhone }: TableProps) {
  const now = useNodeTime();
  const visible = virtualizer.getVirtualItems();
  const isAtEnd = (visible.at(-1)?.index ?? 0) >= rows.length - 20;
  const isAtTop = (virtualizer.scrollOffset ?? 0) <= start;
  useEffect(() => onScroll(isAtTop), [isAtTop, onScroll]);
  useEffect(() => {
    if (isAtEnd) onEnd();
  });
  return (
    <div
      ref={box}
      id="job-rows"
      className={styles.rows}
      role="table"
      aria-label="Jobs, newest first"
      aria-rowcount={-1}
      tabIndex={0}
    >
      <div role="rowgroup" className={styles.rowsHead}>
        <div role="row" className={styles.row}>
          {columns.map((name) => (
            <span key={name} role="columnheader">
              {name}
            </span>
          ))}
        </div>
      </div>
      <div role="rowgroup" style={{ height: virtualizer.getTotalSize(), position: 'relative' }}>
        {visible.map(({ index, key, start: top }) => {
          const row = rows[index];
          return row && <JobListRow key={key} row={row} index={index} top={top - start} now={now} isPhone={isPhone} />;
        })}
      </div>
    </div>
  );
}
