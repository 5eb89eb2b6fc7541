import type { JobGroup, JobRow } from '@das/contracts';
import { formatDuration } from '@das/kernel';
import { formatAge, formatNumber, formatSummary } from '../format.js';
import { JobStateMark } from '../ui/state.js';
import ui from '../ui/ui.module.css';
import styles from './jobs.module.css';

/** The color of the items that are done, by the state of their job. Only failed items are red. */
const colours: Readonly<Record<JobGroup, string>> = {
  running: 'var(--run)',
  waiting: 'var(--step)',
  succeeded: 'var(--done-2)',
  failed: 'var(--done-2)',
  cancelled: 'var(--lost)',
};

interface RowProps {
  readonly row: JobRow;
  readonly index: number;
  /** Position in the list (pixels). */
  readonly top: number;
  /** Current time of the node (ms since 1970). */
  readonly now: number;
  readonly isPhone: boolean;
}

/** One job of the list. A click anywhere in the row opens the job. */
export function JobListRow({ row, index, top, now, isPhone }: RowProps) {
  const { id, name, tenant, state, items, wallMs, createdAt } = row;
  const summary = formatSummary(row);
  return (
    <div
      role="row"
      aria-rowindex={index + 2}
      className={`${styles.row} ${styles.job}`}
      data-state={state}
      style={{ transform: `translateY(${top}px)` }}
    >
      <span role="cell">
        <JobStateMark state={state} isShort={isPhone} />
      </span>
      <span role="cell">
        <a href={`#/jobs/${id}`}>{tenant === undefined ? name : `${name} · ${tenant}`}</a>
        <code>{id}</code>
      </span>
      <span role="cell">
        {(state !== 'succeeded' || row.failed > 0) && <Progress row={row} />}
        <span>{items === undefined ? '' : formatNumber(items)}</span>
      </span>
      <span role="cell" title={summary}>
        {summary}
      </span>
      <span role="cell">{state !== 'waiting' && wallMs !== undefined && formatDuration(wallMs)}</span>
      <span role="cell">{formatAge(now - createdAt)} ago</span>
    </div>
  );
}

function Progress({ row: { state, done, failed, items } }: { readonly row: JobRow }) {
  const toWidth = (count: number): string => `${items === undefined || items === 0 ? 0 : (100 * count) / items}%`;
  return (
    <span className={ui.track} aria-hidden="true">
      <i style={{ width: toWidth(done), background: colours[state] }} />
      {failed > 0 && <i className={ui.failedShare} style={{ width: toWidth(failed) }} />}
    </span>
  );
}
