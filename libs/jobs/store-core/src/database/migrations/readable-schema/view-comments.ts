import { describeRelation, generation } from './describe.js';

const job = 'The ID of the job.';

const failure = {
  failure_code: 'The code of the failure, or null.',
  failure_message: 'The message of the failure, or null.',
};

const partKey = {
  job,
  generation,
  part: 'The ID of the part, as in logs. For example, map:3-4~1 is the first retry of the item with the index 3.',
  kind: 'One of split, map, reduce, gather and main.',
  from_item:
    'The index of the first item, from 0. Messages for people count items from 1. For reduce, it is the bucket, and for other steps 0.',
  to_item: 'The index after the last item.',
  tries: 'How often the item has failed before. A lost attempt is no failure, and does not count.',
};

export const viewComments = [
  describeRelation('view job_overview', 'One row for each job, with readable times and failures.', {
    job,
    job_no: 'The number by which the tables refer to the job.',
    name: 'The name of the job in lists.',
    owner: 'The user who submitted the job.',
    state: 'One of submitted, splitting, running, gathering, succeeded, failed and cancelled.',
    is_paused: 'True while the job is paused.',
    generation: 'The current generation. See jobs.generation.',
    items: 'The number of items so far.',
    is_input_complete: 'True if the number of items is final.',
    items_in_parts: 'The number of items that the scheduler has divided into parts.',
    created_at: 'The time of the submission.',
    finished_at: 'The time at which the job ended, or null.',
    duration_ms: 'The time from the submission to the end (ms), or null if the job has not ended.',
    ...failure,
  }),
  describeRelation(
    'view part_overview',
    'One row for each open or ended part. Select one job, because parts are many.',
    {
      ...partKey,
      state:
        'One of pending, assigned, committed, failed, cancelled and replaced. A commit has divided a replaced part.',
      attempts:
        'The number of stored attempts. A finished piece of a replaced part counts the attempt that committed it.',
      not_before: 'The end of the pause before a retry, or null.',
      queued_ms: 'How long the committed attempt waited for a slot (ms), or null if unknown.',
      start_ms: 'How long the committed attempt took to start its worker (ms), or null if unknown.',
      fetch_ms: 'How long the committed attempt took to fetch its input (ms), or null if unknown.',
      busy_ms: 'The time that user code ran (ms), or null for an open part.',
      ...failure,
    },
  ),
  describeRelation('view attempt_history', 'One row for each attempt. Select one job, because attempts are many.', {
    ...partKey,
    attempt: 'The number of the attempt within its part, from 1. A part keeps only its last 32 attempts.',
    node: 'The node to which the attempt was assigned.',
    term: 'The term of the leader that assigned the attempt.',
    started_at: 'The time of the assignment. The attempt may then have waited for a slot.',
    duration_ms: 'The time from the assignment to the end (ms), or null while the attempt runs.',
    outcome:
      'One of running, committed, failed (permanently), divided (its commit replaced the part with smaller ones), ' +
      'lost (its node became unavailable) and ended (without a commit, for another reason).',
    reason: 'Explains the outcomes failed, divided, lost and ended. Otherwise null.',
  }),
];
