import type { JobRow, JobView, Report } from '@das/contracts';
import { useQuery } from '@tanstack/react-query';
import { formatDuration } from '@das/kernel';
import { client, useSupport } from '../api.js';
import { formatCount, formatNumber, formatShortTime } from '../format.js';
import { Failed, Loading, Panel } from '../ui/panel.js';
import ui from '../ui/ui.module.css';
import styles from './report.module.css';
import { describeSpeedUp, shareTexts, toShareRows } from './shares.js';
import { hasEnded } from '../live/use-job.js';

/** Shortest interval at which the report of a running job is read again (ms). */
const pollMsMin = 2_000;
/** Longest interval at which that report is read again (ms). */
const pollMsMax = 30_000;

/** Returns whether the job has got its first slot after the report was read. */
const isOutdated = ({ slotMs }: Report, { state, slots }: JobRow): boolean =>
  slotMs === 0 && state === 'running' && slots > 0;

/** Returns the time until a report is read again (ms). The older a job is, the more slowly its report changes. */
const toPollMs = (report: Report | undefined, row: JobRow): number =>
  report === undefined || isOutdated(report, row)
    ? pollMsMin
    : Math.min(pollMsMax, Math.max(pollMsMin, report.wallMs / 4));

/** Returns the report of a job. All components that call this function share one request. */
export function useReport(job: JobView, row: JobRow) {
  const isSupported = useSupport('GET /v1/jobs/{id}/report');
  return useQuery({
    queryKey: ['report', job.id, hasEnded(job)],
    queryFn: () => client.call('GET /v1/jobs/{id}/report', { job: job.id }),
    enabled: isSupported,
    refetchInterval: ({ state: { data } }) => !hasEnded(job) && toPollMs(data, row),
  });
}

interface Props {
  readonly job: JobView;
  readonly row: JobRow;
  /** Shows a period in the timeline (ms since 1970). */
  readonly onPeriod: (from: number, to: number) => void;
}

/** Shows what the slots did during the job, and what would make the job faster. */
export function ReportPanel({ job, row, onPeriod }: Props) {
  const { data: report, error, refetch } = useReport(job, row);
  const data = report && isOutdated(report, row) ? undefined : report;
  const isEmpty = data?.slotMs === 0;
  return (
    <Panel title="Where the time went" note={data !== undefined && !isEmpty ? describeSpeedUp(data) : undefined}>
      {data === undefined && (error === null ? <Loading /> : <Failed error={error} retry={() => void refetch()} />)}
      {isEmpty && <p className={ui.message}>The job has not used a slot yet.</p>}
      {data !== undefined && !isEmpty && <Shares report={data} />}
      {data !== undefined && data.notes.length > 0 && <Notes report={data} onPeriod={onPeriod} />}
      {data !== undefined && data.nodes.length > 1 && <Nodes report={data} />}
    </Panel>
  );
}

function Shares({ report }: { readonly report: Report }) {
  const { rows, total } = toShareRows(report);
  return (
    <div className={styles.shares}>
      <div className={styles.bar} aria-hidden="true">
        {rows.map(({ kind, share }) => (
          <i key={kind} style={{ flexGrow: share, background: `var(--${shareTexts[kind].colour})` }} />
        ))}
      </div>
      <table>
        <thead className={ui.hiddenText}>
          <tr>
            <th scope="col">What the slots did</th>
            <th scope="col">Time</th>
            <th scope="col">Share</th>
          </tr>
        </thead>
        <tbody>
          {rows.map(({ kind, time, percent }) => (
            <tr key={kind}>
              <th scope="row">
                <i aria-hidden="true" style={{ background: `var(--${shareTexts[kind].colour})` }} />
                {shareTexts[kind].name} <span>{shareTexts[kind].note}</span>
              </th>
              <td>{time}</td>
              <td>{percent}</td>
            </tr>
          ))}
        </tbody>
        <tfoot>
          <tr>
            <th scope="row">
              {formatCount(report.slots, 'slot')} × {formatDuration(report.wallMs)}
            </th>
            <td>{total}</td>
            <td>100.0 %</td>
          </tr>
        </tfoot>
      </table>
    </div>
  );
}

/** The notes of the report. Some are about a period, which the timeline can show. */
function Notes({ report: { notes }, onPeriod }: { readonly report: Report; readonly onPeriod: Props['onPeriod'] }) {
  return (
    <ul className={styles.notes} aria-label="Notes">
      {notes.map(({ text, from, to }) => (
        <li key={text}>
          {text}{' '}
          {from !== undefined && to !== undefined && (
            <button type="button" onClick={() => onPeriod(from, to)}>
              Show in the timeline
            </button>
          )}
        </li>
      ))}
    </ul>
  );
}

function Nodes({ report: { nodes, moreNodes } }: { readonly report: Report }) {
  return (
    <details className={styles.nodes}>
      <summary>
        {moreNodes === undefined
          ? 'By node'
          : `The slowest ${nodes.length} of ${formatNumber(nodes.length + moreNodes)} nodes`}
      </summary>
      <table>
        <thead>
          <tr>
            {['Node', 'Slots', 'Parts', 'Items', 'Time per item'].map((name) => (
              <th key={name} scope="col">
                {name}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {nodes.map(({ name, slots, attempts, items, itemMs }) => (
            <tr key={name}>
              <th scope="row">{name}</th>
              <td>{slots}</td>
              <td>{formatNumber(attempts)}</td>
              <td>{formatNumber(items)}</td>
              <td>{itemMs === 0 ? '' : itemMs < 10 ? `${itemMs.toPrecision(2)} ms` : formatShortTime(itemMs)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </details>
  );
}
