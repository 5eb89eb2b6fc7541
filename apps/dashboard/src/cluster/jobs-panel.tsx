import type { JobRow } from '@das/contracts';
import { useSupport } from '../api.js';
import { formatCount, formatEstimate, formatPercent, formatSummary } from '../format.js';
import { useLive } from '../live/connection.js';
import { CommandLine, Loading, Panel } from '../ui/panel.js';
import { JobStateMark } from '../ui/state.js';
import ui from '../ui/ui.module.css';
import styles from './cluster.module.css';
import { useJobColour } from './use-history.js';

const rowsMax = 12;

/** The jobs that run now, and the reasons why other jobs wait. */
export function JobsPanel() {
  const jobs = useLive('jobs');
  const open = (jobs?.rows ?? []).filter(({ state }) => state === 'running' || state === 'waiting');
  const sorted = [...open].sort((one, other) => other.slots - one.slots);
  const all = (jobs?.counts.running ?? 0) + (jobs?.counts.waiting ?? 0);
  const hidden = all - Math.min(rowsMax, open.length);
  return (
    <Panel
      title="Jobs now"
      actions={
        <a className={ui.end} href="#/jobs">
          All jobs
        </a>
      }
    >
      {jobs === undefined && <Loading />}
      {jobs !== undefined && open.length === 0 && <NoJobs hasJobs={jobs.rows.length > 0} />}
      {open.length > 0 && (
        <ul className={styles.jobs}>
          {sorted.slice(0, rowsMax).map((job) => (
            <Job key={job.id} job={job} />
          ))}
          {hidden > 0 && (
            <li>
              <a href="#/jobs?state=running,waiting">{formatCount(hidden, 'more job')}</a>
            </li>
          )}
        </ul>
      )}
    </Panel>
  );
}

function Job({ job }: { readonly job: JobRow }) {
  const colour = useJobColour();
  const { id, name, state, done, items, slots, leftMs } = job;
  const share = items === undefined || items === 0 ? undefined : done / items;
  const link = <a href={`#/jobs/${id}`}>{name}</a>;
  if (state === 'waiting')
    return (
      <li>
        {link}
        <span className={styles.reason}>
          <JobStateMark state="waiting" isShort /> {formatSummary(job)}
        </span>
      </li>
    );
  return (
    <li>
      {link}
      <span className={ui.track}>
        <i style={{ width: `${100 * (share ?? 0)}%`, background: colour(id) }} />
      </span>
      <span>{share === undefined ? '' : formatPercent(share)}</span>
      <span className={styles.medium}>{formatCount(slots, 'slot')}</span>
      <span>{leftMs === undefined ? '' : `${formatEstimate(leftMs)} left`}</span>
    </li>
  );
}

/** Explains how to start a job. */
export function NoJobs({ hasJobs }: { readonly hasJobs: boolean }) {
  const state = hasJobs ? 'No job runs now.' : 'There are no jobs yet.';
  if (!useSupport('POST /v1/jobs')) return <p className={ui.message}>{state}</p>;
  return (
    <div className={ui.message}>
      <p>
        {state} A job runs a script for many items on all nodes. <a href="#/submit">Write a script</a>, or start one
        from a terminal:
      </p>
      <CommandLine text="das run script.py --input items.txt" />
    </div>
  );
}
