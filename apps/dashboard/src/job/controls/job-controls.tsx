import type { JobChanges, JobRow, JobView } from '@das/contracts';
import { useMutation } from '@tanstack/react-query';
import { useEffect, useState } from 'react';
import { client, describeError, queries, useSupport } from '../../api.js';
import { useLive } from '../../live/connection.js';
import { Button } from '../../ui/panel.js';
import styles from '../job.module.css';
import { OptionsDialog } from './options-dialog.js';

const reloadJob = () => queries.invalidateQueries({ queryKey: ['job'] });

function useChange(job: string) {
  return useMutation({
    mutationFn: (changes: JobChanges) => client.call('PATCH /v1/jobs/{id}', { job, ...changes }),
    onSuccess: () => Promise.all([reloadJob(), queries.invalidateQueries({ queryKey: ['submission', job] })]),
  });
}

/** Buttons that pause and resume a job, and that change its options. */
export function JobControls({ job, row }: { readonly job: JobView; readonly row: JobRow }) {
  const [isOpen, setOpen] = useState(false);
  const isSupported = useSupport('PATCH /v1/jobs/{id}');
  const isLost = useLive('connection')?.state === 'lost';
  const pause = useChange(job.id);
  const edit = useChange(job.id);
  const isPaused = job.waiting?.code === 'paused';
  // Another client can change the job. The stream reports a pause, but no options.
  const differs = isPaused !== (row.waiting?.code === 'paused');
  useEffect(() => void (differs && reloadJob()), [differs]);
  if (!isSupported || job.options === undefined) return null;
  const { concurrency = null } = job.options;
  const open = (): void => {
    edit.reset();
    setOpen(true);
    void reloadJob();
  };
  return (
    <>
      {job.functions.map && (
        <Button
          strong={isPaused}
          disabled={isLost}
          onClick={() => pause.mutate({ concurrency: isPaused ? concurrency : 0 })}
        >
          {isPaused ? 'Resume' : 'Pause'}
        </Button>
      )}
      <Button disabled={isLost} onClick={open}>
        Options
      </Button>
      {pause.error !== null && (
        <p role="alert" className={styles.problem}>
          {describeError(pause.error)}
        </p>
      )}
      {isOpen && (
        <OptionsDialog
          job={job}
          error={edit.error}
          isSaving={edit.isPending}
          onSave={(changes) => edit.mutate(changes, { onSuccess: () => setOpen(false) })}
          onClose={() => setOpen(false)}
        />
      )}
    </>
  );
}
