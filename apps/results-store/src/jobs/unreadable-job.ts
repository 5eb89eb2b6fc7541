import {
  type JobRecord,
  jobDefaults,
  jobSpecSchema,
  jobStateSchema,
  knowsOptions,
  listNewOptions,
  softwareVersion,
} from '@das/contracts';
import type { JobEntity } from './job.entity.js';

type Columns = Pick<JobEntity, 'id' | 'name' | 'owner' | 'code' | 'created_at' | 'finished_at'> &
  Pick<JobRecord, 'state' | 'generation' | 'sealed' | 'items' | 'cut'>;

/** Maximum length of the name and of the reason in a placeholder. */
const charsMax = 180;

/**
 * Returns a placeholder for a job whose JSON is damaged or comes from another version. So the job is listed, and its owner can cancel and
 * delete it. Its row stays unchanged, because another version may be able to continue it.
 */
export function toUnreadableRecord(row: Columns, reason: string): JobRecord {
  const { id: job, owner, code, generation, sealed, items, cut, created_at: createdAt, finished_at: finishedAt } = row;
  const spec = jobSpecSchema.parse({
    job,
    owner,
    code,
    name: `(unreadable) ${row.name.slice(0, charsMax)}`,
    language: 'command',
    filename: '',
    functions: { split: false, map: true, combine: false, reduce: false, gather: false, main: false },
    input: { kind: 'blocks' },
    params: {},
    options: jobDefaults,
    contact: 'unknown',
  });
  const failure = {
    code: 'JOB_UNREADABLE',
    message: `version ${softwareVersion} cannot read job ${job}: ${reason.slice(0, charsMax)}`,
    hint: `install the version that stored it, or run das ${finishedAt === null ? 'cancel' : 'delete'} ${job}`,
  };
  // A job without an end must not appear as ended. It could then be neither cancelled nor deleted.
  const state = jobStateSchema.catch(finishedAt === null ? 'running' : 'failed').parse(row.state);
  const times = { createdAt, ...(finishedAt !== null && { finishedAt }) };
  return { spec, state, generation, sealed, items, cut, ...times, failure, isUnreadable: true };
}

/**
 * Returns a placeholder if the job has an option that the leader does not know. An older leader would reject the whole reply, and then
 * schedule no job at all. The job waits for a newer leader.
 */
export const hideIfTooNew = (record: JobRecord, row: Columns, newOptions: readonly string[] | undefined): JobRecord =>
  knowsOptions({ newOptions }, listNewOptions(record.spec.options))
    ? record
    : toUnreadableRecord(row, 'the leader does not know its options');
