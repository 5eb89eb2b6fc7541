import type { JobRow, JobView } from '@das/contracts';
import { formatDuration } from '@das/kernel';
import { formatCount, formatEstimate, formatNumber, pluralize } from '../format.js';
import { useLive } from '../live/connection.js';
import ui from '../ui/ui.module.css';
import styles from './job.module.css';
import { useSubmission } from '../live/use-job.js';

/** Shows how much of the job is done, its speed, and the remaining time. */
export function Progress({ job, row }: { readonly job: JobView; readonly row: JobRow }) {
  const { items, done, failed, slots, rate, leftMs, state } = row;
  const tolerate = useSubmission(job.id, failed > 0).data?.tolerate;
  const allSlots = useLive('cluster')?.slots.all;
  const { total, final } = job.items;
  const known = items ?? (final ? total : undefined);
  // A job that consists of one step has no items.
  if (known === 0) return null;
  const share = (count: number): number => (known === undefined ? 0 : (100 * count) / known);
  const percent = share(done);
  return (
    <section className={styles.progress} aria-label="Progress">
      <div className={styles.numbers}>
        {known !== undefined && (
          <strong>
            {percent === 100 ? 100 : Math.floor(percent * 10) / 10}
            <small>%</small>
          </strong>
        )}
        <span>
          <b>{formatNumber(done)}</b>{' '}
          {known === undefined
            ? `${pluralize(done, 'item')}; more are being created`
            : `of ${formatCount(known, 'item')}`}
        </span>
        {job.keptItems !== undefined && (
          <span>
            <b>{formatNumber(job.keptItems)}</b> kept from an earlier job
          </span>
        )}
        {rate !== undefined && (
          <span>
            <b>{rate.toLocaleString('en')}</b> {pluralize(rate, 'item')}/s
          </span>
        )}
        {state === 'running' && slots > 0 && (
          <span className={styles.slots}>
            <b>{slots}</b> {allSlots === undefined ? pluralize(slots, 'slot') : `of ${formatCount(allSlots, 'slot')}`}
          </span>
        )}
        {failed > 0 && (
          <span>
            <b>{formatNumber(failed)}</b> {pluralize(failed, 'item')} failed
            {tolerate !== undefined && tolerate !== 0 && `, ${String(tolerate).replace(/\s*%/, ' %')} may fail`}
          </span>
        )}
        {leftMs !== undefined && <b className={styles.left}>about {formatEstimate(leftMs)} left</b>}
        {job.wallMs !== undefined && <b className={styles.left}>took {formatDuration(job.wallMs)}</b>}
      </div>
      <div
        className={`${ui.track} ${styles.track}`}
        role="progressbar"
        aria-label="Items done"
        aria-valuemin={0}
        aria-valuemax={100}
        aria-valuenow={Math.floor(percent)}
      >
        <i style={{ width: `${share(done)}%`, background: 'var(--done-2)' }} />
        {failed > 0 && <i className={ui.failedShare} style={{ width: `${share(failed)}%` }} />}
      </div>
    </section>
  );
}
