import type { JobView, LogLine } from '@das/contracts';
import { useVirtualizer } from '@tanstack/react-virtual';
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'react';
import { toSessionUrl } from '../api.js';
import { formatCount, formatNumber } from '../format.js';
import { Button, Failed, Loading, Panel } from '../ui/panel.js';
import { useSettled } from '../ui/settled.js';
import ui from '../ui/ui.module.css';
import { FilterFields, useFilters } from './filter-fields.js';
import { isFiltered, toLogFilter } from './filters.js';
import styles from './job.module.css';
import { useLog } from '../live/use-log.js';

const linePx = 19;
/** Time after the last key press before the search starts (ms). */
const typingMs = 250;

const streams = { '': 'Output and errors', out: 'Only output', err: 'Only errors' };

/**
 * Shows what the script printed on all nodes. Follows new lines while the panel is scrolled to the end. In the overview, the panel has no
 * filters.
 */
export function LogsPanel({ job, isShort = false }: { readonly job: JobView; readonly isShort?: boolean }) {
  const filters = useFilters();
  const text = useSettled(filters.text, typingMs);
  const part = useSettled(filters.part, typingMs);
  const applied = { ...filters, text, part };
  const { data, error, refetch } = useLog(job, !isShort, isShort ? {} : toLogFilter(applied));
  const lines = data?.lines ?? [];
  const nodes = useMemo(() => [...new Set((data?.lines ?? []).map(({ node }) => node))], [data]);
  const button = `${ui.button} ${ui.small}`;
  return (
    <Panel
      title="Logs"
      note={
        data !== undefined && data.omitted > 0
          ? `${formatCount(data.omitted, 'older line')} ${data.omitted === 1 ? 'is' : 'are'} in the ${isShort ? 'tab Logs' : 'download'}`
          : undefined
      }
      actions={
        <div className={`${ui.end} ${styles.actions}`}>
          {isShort ? (
            <a className={button} href={`#/jobs/${job.id}/logs`}>
              Search the logs
            </a>
          ) : (
            <FilterFields what="logs" filters={filters} states={streams} nodes={nodes} />
          )}
          <a
            className={button}
            href={toSessionUrl('GET /v1/jobs/{id}/logs', { job: job.id })}
            download={`${job.name}.log`}
          >
            Download
          </a>
        </div>
      }
    >
      {data === undefined && (error === null ? <Loading /> : <Failed error={error} retry={() => void refetch()} />)}
      {data !== undefined && lines.length === 0 && (
        <p className={ui.message}>{isFiltered(applied) ? 'No line matches.' : 'The script has printed nothing.'}</p>
      )}
      {lines.length > 0 && (
        <Lines key={JSON.stringify(applied)} lines={lines} start={Date.parse(job.createdAt)} isShort={isShort} />
      )}
    </Panel>
  );
}

interface LinesProps {
  readonly lines: readonly LogLine[];
  /** Time of the job's submission (ms since 1970). */
  readonly start: number;
  readonly isShort: boolean;
}

function Lines({ lines, start, isShort }: LinesProps) {
  const box = useRef<HTMLDivElement>(null);
  const [isFollowing, setFollowing] = useState(true);
  const [seen, setSeen] = useState(lines.at(-1));
  const newLines = seen === undefined ? 0 : lines.length - 1 - lines.lastIndexOf(seen);
  const virtualizer = useVirtualizer({
    count: lines.length,
    getScrollElement: () => box.current,
    estimateSize: () => linePx,
    overscan: 20,
  });
  useEffect(() => {
    if (!isFollowing) return;
    box.current?.scrollTo({ top: box.current.scrollHeight });
    setSeen(lines.at(-1));
  }, [isFollowing, lines]);
  // When the page removes the oldest lines, it corrects the scroll position, so that the remaining lines do not move while the user reads
  // them.
  const before = useRef(lines);
  useLayoutEffect(() => {
    const removed = lines[0] === undefined ? 0 : before.current.indexOf(lines[0]);
    before.current = lines;
    if (removed > 0 && !isFollowing) box.current?.scrollBy({ top: -removed * linePx });
  }, [lines, isFollowing]);
  const handleScroll = (): void => {
    const { current } = box;
    if (current !== null) setFollowing(current.scrollTop + current.clientHeight >= current.scrollHeight - linePx);
  };
  return (
    <div className={styles.logFrame}>
      <div
        ref={box}
        className={`${styles.log} ${isShort ? '' : styles.tall}`}
        tabIndex={0}
        role="log"
        aria-live="off"
        aria-label="Log"
        onScroll={handleScroll}
      >
        <div style={{ height: virtualizer.getTotalSize() }}>
          {virtualizer.getVirtualItems().map(({ index, start: top }) => {
            const line = lines[index];
            return line && <Line key={index} line={line} top={top} start={start} />;
          })}
        </div>
      </div>
      {!isFollowing && newLines > 0 && (
        <Button small strong onClick={() => setFollowing(true)}>
          {formatNumber(newLines)} new {newLines === 1 ? 'line' : 'lines'}
        </Button>
      )}
    </div>
  );
}

interface LineProps {
  readonly line: LogLine;
  readonly top: number;
  /** Time of the job's submission (ms since 1970). The displayed times are relative to it. */
  readonly start: number;
}

function Line({ line: { at, node, part, err, text }, top, start }: LineProps) {
  return (
    <p style={{ transform: `translateY(${top}px)` }} data-err={err || undefined}>
      <span>{formatOffset(at - start)}</span>
      <span>{node}</span>
      <span>{part}</span>
      {text}
    </p>
  );
}

/** Formats the time since the submission: `0:07.214`. */
function formatOffset(ms: number): string {
  const seconds = Math.max(0, ms) / 1_000;
  return `${Math.floor(seconds / 60)}:${(seconds % 60).toFixed(3).padStart(6, '0')}`;
}
