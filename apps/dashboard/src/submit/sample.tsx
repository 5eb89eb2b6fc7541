import type { JobView } from '@das/contracts';
import { useQuery } from '@tanstack/react-query';
import { formatDuration } from '@das/kernel';
import { client } from '../api.js';
import { formatCount } from '../format.js';
import { readLines } from '../live/read-lines.js';
import { hasEnded } from '../live/use-job.js';
import { useLog } from '../live/use-log.js';
import { Button, Failed } from '../ui/panel.js';
import ui from '../ui/ui.module.css';
import { sampleItems } from './start-job.js';
import styles from './submit.module.css';

const pollMs = 500;
const shownMax = 100;

/** Reads the state of a sample until it ends, and then its results. */
export function useSample(started: JobView | undefined) {
  const id = started?.id ?? '';
  const { data: job = started } = useQuery({
    queryKey: ['sample', id],
    queryFn: () => client.call('GET /v1/jobs/{id}', { job: id }),
    enabled: started !== undefined && !hasEnded(started),
    refetchInterval: ({ state: { data } }) => (data !== undefined && hasEnded(data) ? false : pollMs),
  });
  const isEnded = job !== undefined && hasEnded(job);
  const output = useQuery({
    queryKey: ['sample output', id],
    queryFn: async () =>
      job?.state === 'succeeded'
        ? readLines(await client.open('GET /v1/jobs/{id}/results', { job: id }), shownMax)
        : null,
    enabled: isEnded,
    staleTime: Infinity,
  });
  return { job, output };
}
export type Sample = ReturnType<typeof useSample>;

/** The results of a sample, or its error. */
export function SamplePanel({ sample: { job, output } }: { readonly sample: Sample }) {
  if (job === undefined) return null;
  const { failure, wallMs } = job;
  const results = output.data ?? undefined;
  return (
    <div className={styles.sample} role="region" aria-label="Sample" tabIndex={0}>
      <div className={ui.panelHead}>
        <h2>Tried with {sampleItems} items</h2>
        <p role="status">{describe(job, results?.lines.length, wallMs)}</p>
        {!hasEnded(job) && (
          <Button small onClick={() => void client.call('POST /v1/jobs/{id}/cancel', { job: job.id })}>
            Stop
          </Button>
        )}
        <a className={ui.end} href={`#/jobs/${job.id}`}>
          Details
        </a>
      </div>
      {output.error !== null && <Failed error={output.error} retry={() => void output.refetch()} />}
      {failure !== undefined && (
        <p className={styles.failure}>
          <b>{failure.message}</b>
          {failure.hint !== undefined && <span>{failure.hint}</span>}
        </p>
      )}
      {failure?.traceback !== undefined && <pre>{failure.traceback.trimEnd()}</pre>}
      {results !== undefined && results.lines.length > 0 && <pre>{results.lines.join('\n')}</pre>}
      <Printed job={job} />
    </div>
  );
}

function Printed({ job }: { readonly job: JobView }) {
  const lines = useLog(job, false).data?.lines ?? [];
  if (lines.length === 0) return null;
  const texts = lines.slice(-shownMax).map(({ text }) => text);
  return (
    <>
      <h3>Printed</h3>
      <pre>{texts.join('\n')}</pre>
    </>
  );
}

function describe({ state, failure }: JobView, results: number | undefined, wallMs = 0): string {
  if (state === 'cancelled') return 'It was stopped.';
  if (failure !== undefined) return `It failed after ${formatDuration(wallMs)}.`;
  if (state !== 'succeeded') return 'It still runs.';
  return results === undefined ? '' : `${formatCount(results, 'result')} in ${formatDuration(wallMs)}`;
}
