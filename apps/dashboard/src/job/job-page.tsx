import { type JobRow, type JobView, getMode, hasNodeStatistics } from '@das/contracts';
import { type ReactNode, useRef } from 'react';
import { RequestError, useSession, useSupport } from '../api.js';
import { FilesPanel } from '../files/files-panel.js';
import { formatAge, formatNumber, formatPercent } from '../format.js';
import { useNodeTime } from '../live/connection.js';
import { useTitle } from '../route.js';
import { RunningPanel } from '../running/running-panel.js';
import type { TimelineChart } from '../timeline/chart.js';
import { TimelinePanel } from '../timeline/timeline-panel.js';
import { CopyButton, Failed, Loading } from '../ui/panel.js';
import { JobStateMark, stateNames } from '../ui/state.js';
import ui from '../ui/ui.module.css';
import { CancelButton } from './cancel-button.js';
import { CodeTab } from './code-tab.js';
import { JobControls } from './controls/job-controls.js';
import { InputSummary } from '../submit/input-summary.js';
import { describeJob, formatCommand } from './describe-job.js';
import { FailuresPanel } from './failures-panel.js';
import styles from './job.module.css';
import { LogsPanel } from './logs-panel.js';
import { MachinesPanel } from './machines-panel.js';
import { PartsTab } from './parts-tab.js';
import { Progress } from './progress.js';
import { ReportPanel, useReport } from './report-panel.js';
import { OutputPanel } from './output-panel.js';
import { ResultsPanel } from './results-panel.js';
import { ResubmitButtons } from './resubmit-buttons.js';
import { RetryLinks } from './retry-links.js';
import { hasEnded, useJob, useSubmission } from '../live/use-job.js';

interface Tab {
  readonly path: string;
  readonly name: string;
  readonly render: (job: JobView, row: JobRow) => ReactNode;
}

const tabs: readonly Tab[] = [
  { path: '', name: 'Overview', render: (job, row) => <Overview job={job} row={row} /> },
  { path: 'logs', name: 'Logs', render: (job) => <LogsPanel job={job} /> },
  { path: 'results', name: 'Results', render: (job) => <Results job={job} /> },
  { path: 'files', name: 'Files', render: (job) => <FilesPanel job={job} /> },
  { path: 'failures', name: 'Failures', render: (job) => <FailuresPanel job={job} /> },
  { path: 'parts', name: 'Parts', render: (job) => <PartsTab job={job} /> },
  { path: 'code', name: 'Code and input', render: (job) => <CodeTab job={job} /> },
];

/** The page of one job. It shows the progress of the job, the remaining time, and the failures. */
export function JobPage({ id, path = '' }: { readonly id: string; readonly path: string | undefined }) {
  const { job, row, error, refetch } = useJob(id);
  const share = row?.items === undefined || row.items === 0 ? undefined : row.done / row.items;
  const progress =
    row?.state === 'running' && share !== undefined ? formatPercent(share) : row && stateNames[row.state];
  useTitle(job === undefined ? 'DAS Node' : `${progress ?? ''} · ${job.name}`);
  if (error instanceof RequestError && error.status === 404) return <Missing id={id} />;
  if (job === undefined || row === undefined)
    return error === null ? <Loading /> : <Failed error={error} retry={() => void refetch()} />;
  const tab = tabs.find((one) => one.path === path);
  return (
    <>
      <Head job={job} row={row} />
      <Progress job={job} row={row} />
      <nav className={styles.tabs} aria-label="Parts of this page">
        {tabs.map(({ path: to, name }) => (
          <a key={to} href={`#/jobs/${job.id}${to && '/'}${to}`} aria-current={to === path ? 'page' : undefined}>
            {name}
            {to === 'failures' && row.failed > 0 && <span>{formatNumber(row.failed)}</span>}
          </a>
        ))}
      </nav>
      {tab?.render(job, row) ?? <p>This page does not exist.</p>}
    </>
  );
}

function Head({ job, row }: { readonly job: JobView; readonly row: JobRow }) {
  const now = useNodeTime();
  const report = useReport(job, row).data;
  const submission = useSubmission(job.id, (job.outputFormat ?? job.command) !== undefined).data;
  const command = submission && formatCommand(submission);
  return (
    <div className={`${ui.head} ${styles.head}`}>
      <div>
        <div className={styles.title}>
          <h1>{job.name}</h1>
          <span role="status">
            <JobStateMark state={row.state} />
          </span>
          <CopyButton text={job.id} label={<code>{job.id}</code>} className={styles.copy} />
          <span className={ui.quiet}>
            submitted {formatAge(now - row.createdAt)} ago to {job.contact}
            {job.owner !== undefined && job.owner !== 'admin' && ` by ${job.owner}`}
            {job.tenant !== undefined && (
              <>
                , for <a href={`#/jobs?${new URLSearchParams({ tenant: job.tenant })}`}>{job.tenant}</a>
              </>
            )}
            {getMode(job) === 'workspace' && (
              <span title="The items use the folder and the programs of the submitter, on each machine.">
                , runs in the environment of its submitter
              </span>
            )}
            {job.retryOf !== undefined && (
              <>
                , continues <a href={`#/jobs/${job.retryOf}`}>{job.retryOf}</a>
              </>
            )}
            {hasEnded(job) && <RetryLinks id={job.id} />}
            {job.traceUrl !== undefined && (
              <>
                , <a href={job.traceUrl}>trace in Jaeger</a>
                {!hasEnded(job) && ' (not there until the job has ended)'}
              </>
            )}
          </span>
        </div>
        {command !== undefined && (
          <pre className={styles.commandLine} tabIndex={0} role="group" aria-label="Command">
            {command}
          </pre>
        )}
        <p>{describeJob(job, row, report, now).join(' ')}</p>
        <InputSummary job={job.id} />
      </div>
      <div className={ui.actions}>
        <ResubmitButtons job={job} row={row} />
        <JobControls job={job} row={row} />
        <CancelButton job={job} row={row} />
      </div>
    </div>
  );
}

function Overview({ job, row }: { readonly job: JobView; readonly row: JobRow }) {
  const chart = useRef<TimelineChart>(null);
  const hasTimeline = useSupport('GET /v1/jobs/{id}/timeline');
  const hasReport = useSupport('GET /v1/jobs/{id}/report');
  const hasRunning = useSupport('GET /v1/running');
  const hasFailures = row.failed > 0 || job.failure !== undefined;
  const showPeriod = (from: number, to: number): void =>
    chart.current?.showPeriod({ from: from - row.createdAt, to: to - row.createdAt });
  return (
    <div className={styles.overview}>
      {hasTimeline && <TimelinePanel job={job} row={row} chart={chart} />}
      {hasRunning && !hasEnded(job) && <RunningPanel job={job.id} />}
      {hasNodeStatistics({ ...job, options: job }) && <MachinesPanel job={job} />}
      <div className={styles.pair}>
        {hasReport && <ReportPanel job={job} row={row} onPeriod={showPeriod} />}
        {hasFailures ? <FailuresPanel job={job} /> : <Results job={job} isShort />}
      </div>
      {hasFailures && <Results job={job} isShort />}
      <LogsPanel job={job} isShort />
    </div>
  );
}

/** The node does not say whether a job of another user exists. */
function Missing({ id }: { readonly id: string }) {
  const { user = '', scopes = [] } = useSession().data ?? {};
  const seesAll = scopes.some((scope) => scope === 'operate' || scope === 'admin');
  return (
    <div>
      <h1>{seesAll ? `There is no job ${id}` : `${user} has no job ${id}`}</h1>
      <p>
        {seesAll ? 'It may have been deleted.' : 'It may belong to another user, or may have been deleted.'} Go to{' '}
        <a href="#/jobs">the list of jobs</a>.
      </p>
    </div>
  );
}

function Results(props: { readonly job: JobView; readonly isShort?: boolean }) {
  return props.job.outputFormat === 'text' ? <OutputPanel {...props} /> : <ResultsPanel {...props} />;
}
