import { type JobRow, type JobView, getMode } from '@das/contracts';
import { useMutation } from '@tanstack/react-query';
import { client, describeError, useSupport } from '../api.js';
import { useLive } from '../live/connection.js';
import { keepInTab, submitOnce } from '../submit-once.js';
import { Button, CommandLine } from '../ui/panel.js';
import ui from '../ui/ui.module.css';
import styles from './job.module.css';
import { hasEnded } from '../live/use-job.js';

type Items = 'all' | 'failed';

/**
 * Buttons that run an ended job again: with all items, or only with the items that have no result. The link `Clone and edit` opens the page
 * Submit with the code of the job. Only its submitter can run a workspace job again, so the page shows the command instead.
 */
export function ResubmitButtons({ job, row }: { readonly job: JobView; readonly row: JobRow }) {
  const isSupported = useSupport('POST /v1/jobs/{id}/retry');
  const canCopy = useSupport('POST /v1/jobs');
  const isLost = useLive('connection')?.state === 'lost';
  const { mutate, isPending, error } = useMutation({
    mutationFn: (items: Items) =>
      submitOnce(keepInTab(`retry ${job.id} ${items}`), (headers) =>
        client.call('POST /v1/jobs/{id}/retry', { job: job.id }, { upload: { items }, headers }),
      ),
    onSuccess: ({ id }) => (window.location.hash = `/jobs/${id}`),
  });
  const isIncomplete = row.failed > 0 || (job.state !== 'succeeded' && job.items.committed < job.items.total);
  // A job whose input is incomplete cannot be repeated.
  const canRepeat = isSupported && hasEnded(job) && job.items.final;
  const isWorkspaceJob = getMode(job) === 'workspace';
  const buttons = [
    ...(isIncomplete
      ? [{ items: 'failed', name: job.state === 'cancelled' ? 'Continue' : 'Retry failed' } as const]
      : []),
    { items: 'all', name: 'Run again' } as const,
  ];
  return (
    <>
      {canRepeat && isWorkspaceJob && <CommandLine text={`das retry ${job.id}${isIncomplete ? '' : ' --all'}`} />}
      {canRepeat &&
        !isWorkspaceJob &&
        buttons.map(({ items, name }) => (
          <Button key={items} disabled={isPending || isLost} onClick={() => mutate(items)}>
            {name}
          </Button>
        ))}
      {canCopy && (
        <a className={ui.button} href={`#/submit?from=${job.id}`}>
          {isWorkspaceJob ? 'Clone as a sandbox job' : 'Clone and edit'}
        </a>
      )}
      {error !== null && (
        <p role="alert" className={styles.problem}>
          {describeError(error)}
        </p>
      )}
    </>
  );
}
