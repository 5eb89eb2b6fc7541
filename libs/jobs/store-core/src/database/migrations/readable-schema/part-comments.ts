import { describeRelation, generation, jobNo, partKind } from './describe.js';

const key = {
  job_no: jobNo,
  generation,
  kind: partKind,
  from_item: 'The index of the first item, from 0. For reduce, it is the bucket, and for other steps 0.',
  to_item: 'The index after the last item. For a step, it is from_item + 1.',
  tries: 'How often the item has failed before. Each retry of an item is a new part.',
};

const attempts =
  'A JSON array, which the view attempt_history decodes. A live attempt is [number, node, term, start in ms since 1970]. ' +
  'A committed attempt adds its duration in ms. If it divided the part, it also adds an outcome (0 no item failed, 1 failed items run ' +
  'again, 2 an item failed permanently) and the number of finished items. An attempt that ended without a commit adds its duration in ' +
  'ms, the reason, the slot or null, and "nodeLost" if its node became unavailable.';

const shortDuration = 'A positive value is in milliseconds, and a negative value is in seconds.';

export const partComments = [
  describeRelation('table open_parts', 'Parts that wait or run. The view part_overview decodes them.', {
    ...key,
    attempts,
    not_before: 'The end of the pause before a retry (ms since 1970), or 0 without a pause.',
    returns: 'How often nodes have returned the part without a commit.',
    staged: 'True if an attempt has stored rows in staged_outputs.',
    needs_memory: 'True if the part is the retry of an item that ran out of memory.',
    had_speculative_attempt: 'True if the part has had a speculative attempt, which runs next to a slow one.',
    avoid: 'The node on which the item has failed, so that the retry prefers another node. Otherwise empty.',
    pin: 'JSON if the part must run locally, with the remote failure that caused this, if any. Otherwise empty.',
    last_remote_use:
      'Empty if the last attempt was local. For remote execution: trial if a failed item returns to the submitter, otherwise final.',
  }),
  describeRelation('table parts', 'Parts that have ended. They never change. The view part_overview decodes them.', {
    ...key,
    attempts,
    state:
      '0 committed, 1 failed, 2 cancelled, 3 replaced. A part is replaced if a commit has divided it into smaller parts.',
    busy_ms: 'The time that user code ran (ms). The finished pieces of a replaced part divide its time among them.',
    fatal: 'True if the part has failed in a way that ends the job.',
    failure:
      'The failure as JSON, or empty. A replaced part of a traced job has an array with the first failures of its items.',
    queued_ms: `How long the committed attempt waited for a slot. ${shortDuration}`,
    start_ms: `How long the committed attempt took to start its worker. ${shortDuration}`,
    fetch_ms: `How long the committed attempt took to fetch its input. ${shortDuration}`,
    slot: 'The slot of the committed attempt on its node, from 0. It is -1 if unknown, and for the pieces of a replaced part.',
    assigned_at: 'The start of the only attempt (ms since 1970). It is 0 if ran_ms is -1.',
    ran_ms:
      'The duration of the only attempt (ms), whose times in attempts are then 0. It is -1 if attempts has the times.',
  }),
];
