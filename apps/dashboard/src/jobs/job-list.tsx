import { type Virtualizer, useVirtualizer, useWindowVirtualizer } from '@tanstack/react-virtual';
import { useEffect, useLayoutEffect, useRef, useState, useSyncExternalStore, type RefObject } from 'react';
import type { JobRow } from '@das/contracts';
import { NoJobs } from '../cluster/jobs-panel.js';
import { formatHour, formatNumber } from '../format.js';
import { useNodeTime } from '../live/connection.js';
import { useRoute } from '../route.js';
import { Button, Failed, Loading } from '../ui/panel.js';
import ui from '../ui/ui.module.css';
import { JobListRow } from './job-list-row.js';
import styles from './jobs.module.css';
import { type Filter, rowsPerPage, useRows } from './use-rows.js';

/** Below this width, the rows of a list have two lines. */
const phone = window.matchMedia('(max-width: 640px)');

const subscribe = (listener: () => void): (() => void) => {
  phone.addEventListener('change', listener);
  return () => phone.removeEventListener('change', listener);
};
const useIsPhone = (): boolean => useSyncExternalStore(subscribe, () => phone.matches);

/** Where the user is in a list: the scroll position (pixels), and `newest` of {@link useRows}. */
interface Place {
  top: number;
  newest?: number | undefined;
}

/** The place for each entry of the history and each filter, so that Back returns to it. */
const places = new Map<string, Place>();

/** The list of jobs. Only the visible rows are rendered. */
export function JobList({ filter }: { readonly filter: Filter }) {
  const name = JSON.stringify([useRoute().entry, filter]);
  const [place] = useState<Place>(places.get(name) ?? { top: 0 });
  const [newest, setNewest] = useState(place.newest);
  useEffect(() => void places.set(name, Object.assign(place, { newest })), [name, place, newest]);
  const { query, rows, newer } = useRows(filter, newest);
  const { refetch } = query;
  const isAtTop = newest === undefined;
  const isEmpty = query.data !== undefined && rows.length === 0;
  useEffect(() => void (isAtTop && refetch({ cancelRefetch: false })), [isAtTop, refetch]);
  useEffect(() => void (isEmpty && setNewest(undefined)), [isEmpty]);
  if (query.data === undefined)
    return query.error === null ? <Loading /> : <Failed error={query.error} retry={() => void refetch()} />;
  const searchedBack = query.data.pages.at(-1)?.searchedBack;
  const isFiltered = Object.values(filter).some((value) => value !== '');
  if (isEmpty && searchedBack === undefined)
    return isFiltered ? <p className={ui.message}>No job matches these filters.</p> : <NoJobs hasJobs={false} />;
  return (
    <>
      {newer > 0 && <NewerButton count={newer} />}
      <Rows
        rows={rows}
        place={place}
        onScroll={(isTop) => setNewest((before) => (isTop ? undefined : (before ?? rows[0]?.createdAt)))}
        onEnd={() => query.hasNextPage && searchedBack === undefined && !query.isFetching && void query.fetchNextPage()}
      />
      {searchedBack !== undefined && (
        <div className={ui.message}>
          <p>All jobs since {formatHour(searchedBack)} were searched.</p>
          <Button small disabled={query.isFetchingNextPage} onClick={() => void query.fetchNextPage()}>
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
      {formatNumber(count)}
      {count >= rowsPerPage && '+'} newer
    </Button>
  );
}

interface RowsProps {
  readonly rows: readonly JobRow[];
  readonly place: Place;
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
    initialOffset: props.place.top,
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
    initialOffset: props.place.top,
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

function Table({ rows, place, onScroll, onEnd, virtualizer, box, start, isPhone }: TableProps) {
  const now = useNodeTime();
  const visible = virtualizer.getVirtualItems();
  const isAtEnd = (visible.at(-1)?.index ?? 0) >= rows.length - 20;
  const isAtTop = (virtualizer.scrollOffset ?? 0) <= start;
  // The component is also rendered when the scrolling has ended.
  useEffect(() => {
    place.top = virtualizer.scrollOffset ?? 0;
  });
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
