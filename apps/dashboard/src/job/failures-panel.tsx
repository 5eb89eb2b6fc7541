import { type FailureGroup, type FailuresView, type JobView, getMode } from '@das/contracts';
import { useQuery } from '@tanstack/react-query';
import { client, useSupport } from '../api.js';
import { formatCount, formatNumber } from '../format.js';
import { useLiveJob } from '../live/connection.js';
import { Failed, Loading, Panel } from '../ui/panel.js';
import ui from '../ui/ui.module.css';
import { FailedItems } from './failed-items.js';
import styles from './job.module.css';
import { hasEnded } from '../live/use-job.js';

const pollMs = 5_000;

const countItems = ({ groups, more }: FailuresView = { groups: [], more: 0 }): number =>
  groups.reduce((sum, { items }) => sum + items, more);

/** The failures of a job, grouped by error. The most frequent error is first. */
export function FailuresPanel({ job }: { readonly job: JobView }) {
  const failed = useLiveJob(job.id)?.failed ?? 0;
  const { data, error, refetch } = useQuery({
    queryKey: ['failures', job.id, hasEnded(job)],
    queryFn: () => client.call('GET /v1/jobs/{id}/failures', { job: job.id }),
    refetchInterval: ({ state }) => !hasEnded(job) && failed !== countItems(state.data) && pollMs,
  });
  const canFix = hasEnded(job) && getMode(job) === 'sandbox' && data !== undefined && data.groups.length > 0;
  return (
    <Panel title="Failures" note="grouped by error, most frequent first" actions={canFix && <FixLink job={job} />}>
      {data === undefined && (error === null ? <Loading /> : <Failed error={error} retry={() => void refetch()} />)}
      {data?.groups.length === 0 && <p className={ui.message}>No item has failed.</p>}
      <ul>
        {data?.groups.map((group) => (
          <Group key={group.id} job={job.id} group={group} />
        ))}
      </ul>
      {data !== undefined && data.more > 0 && (
        <p className={ui.message}>{formatCount(data.more, 'more item')} failed with other errors.</p>
      )}
    </Panel>
  );
}

/** Opens the page Submit with the code and the items of the job. */
function FixLink({ job }: { readonly job: JobView }) {
  if (!useSupport('POST /v1/jobs')) return null;
  return (
    <a className={`${ui.button} ${ui.small} ${ui.end}`} href={`#/submit?from=${job.id}`}>
      Fix and retry
    </a>
  );
}

function Group({ job, group }: { readonly job: string; readonly group: FailureGroup }) {
  const { error, code, message, messages, items, first, traceback, hint } = group;
  const text = error !== undefined && message.startsWith(`${error}: `) ? message.slice(error.length + 2) : message;
  return (
    <li className={styles.failure}>
      <p>
        <b>{error ?? code}</b> {text}
        <span>{items === 0 ? '' : formatCount(items, 'item')}</span>
      </p>
      <p className={ui.quiet}>
        {first.item === undefined ? `First in ${first.part}` : `First at item ${formatNumber(first.item + 1)}`}
        {first.node !== undefined && ` on ${first.node}`}
        {first.text !== undefined && (
          <>
            : <code>{first.text}</code>
          </>
        )}
      </p>
      {traceback !== undefined && <Traceback text={traceback} />}
      {hint !== undefined && <p className={ui.quiet}>{hint}</p>}
      {messages !== undefined && items > 0 && (
        <p className={ui.quiet}>
          This is the message of the first item only. “Show the items” lists the message of each one.
        </p>
      )}
      {items > 0 && <FailedItems job={job} group={group} />}
    </li>
  );
}

/** Shows a traceback, and highlights the line of code that raised the error. */
function Traceback({ text }: { readonly text: string }) {
  const lines = text.trimEnd().split('\n');
  const raising = lines.findLastIndex((line) => /^\s{4}\S/.test(line) && !/^\s*[\^~]+\s*$/.test(line));
  return (
    <pre className={styles.traceback} tabIndex={0} role="group" aria-label="Traceback">
      {lines.map((line, i) => (i === raising ? <em key={i}>{`${line}\n`}</em> : `${line}\n`))}
    </pre>
  );
}
