import type { JobRow, JobView } from '@das/contracts';
import { useMutation } from '@tanstack/react-query';
import { useState } from 'react';
import { client, queries, useSupport } from '../api.js';
import { useLive } from '../live/connection.js';
import { Dialog } from '../ui/dialog.js';
import { Button } from '../ui/panel.js';
import ui from '../ui/ui.module.css';

/** Asks the user for confirmation in a dialog, and then cancels the job. */
export function CancelButton({ job, row }: { readonly job: JobView; readonly row: JobRow }) {
  const [isAsking, setAsking] = useState(false);
  const isPermitted = useSupport('POST /v1/jobs/{id}/cancel');
  const isLost = useLive('connection')?.state === 'lost';
  const { mutate, isPending, error } = useMutation({
    mutationFn: () => client.call('POST /v1/jobs/{id}/cancel', { job: job.id }),
    onSuccess: async () => {
      setAsking(false);
      await queries.invalidateQueries({ queryKey: ['job'] });
    },
  });
  if (!isPermitted || (row.state !== 'running' && row.state !== 'waiting')) return null;
  // A cancelled job has a button Continue only if all of its items are known and some of them are not done.
  const canContinue = row.items !== undefined && row.done < row.items;
  return (
    <>
      <Button disabled={isLost} onClick={() => setAsking(true)}>
        Cancel
      </Button>
      {isAsking && (
        <Dialog label={`Cancel ${job.name}`} onClose={() => setAsking(false)}>
          <div className={ui.question}>
            <h2>Cancel {job.name}?</h2>
            <p>
              The running parts stop.
              {canContinue && ' Later, Continue can run the remaining items as a new job.'}
            </p>
            {error !== null && <p role="alert">{error.message}</p>}
            <div className={ui.actions}>
              <Button onClick={() => setAsking(false)} autoFocus>
                Keep the job
              </Button>
              <Button strong disabled={isPending} onClick={() => mutate()}>
                Cancel the job
              </Button>
            </div>
          </div>
        </Dialog>
      )}
    </>
  );
}
