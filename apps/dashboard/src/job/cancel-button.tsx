import { type JobRow, type JobView, getMode } from '@das/contracts';
import { useMutation } from '@tanstack/react-query';
import { useState } from 'react';
import { client, queries, useSupport } from '../api.js';
import { useLive } from '../live/connection.js';
import { Button } from '../ui/panel.js';
import { Question } from '../ui/question.js';

/** Asks the user for confirmation in a dialog, and then cancels the job. */
export function CancelButton({ job, row }: { readonly job: JobView; readonly row: JobRow }) {
  const [isAsking, setAsking] = useState(false);
  const isPermitted = useSupport('POST /v1/jobs/{id}/cancel');
  const canRetry = useSupport('POST /v1/jobs/{id}/retry');
  const isLost = useLive('connection')?.state === 'lost';
  const { mutate, isPending, error } = useMutation({
    mutationFn: () => client.call('POST /v1/jobs/{id}/cancel', { job: job.id }),
    onSuccess: async () => {
      setAsking(false);
      await queries.invalidateQueries({ queryKey: ['job'] });
    },
  });
  if (!isPermitted || (row.state !== 'running' && row.state !== 'waiting')) return null;
  // A cancelled job can continue only if all of its items are known and some of them are not done.
  const canContinue = canRetry && row.items !== undefined && row.done < row.items;
  // The page of a workspace job has no button Continue.
  const means = getMode(job) === 'workspace' ? 'its submitter can use das retry to' : 'Continue can';
  return (
    <>
      <Button disabled={isLost} onClick={() => setAsking(true)}>
        Cancel
      </Button>
      {isAsking && (
        <Question
          title={`Cancel ${job.name}`}
          no="Keep the job"
          yes="Cancel the job"
          isBusy={isPending}
          onNo={() => setAsking(false)}
          onYes={() => mutate()}
        >
          <p>
            The running parts stop.
            {canContinue && ` Later, ${means} run the remaining items as a new job.`}
          </p>
          {error !== null && <p role="alert">{error.message}</p>}
        </Question>
      )}
    </>
  );
}
