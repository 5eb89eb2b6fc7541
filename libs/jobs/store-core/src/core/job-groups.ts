import { type JobGroup, type JobRecord, isJobEnded } from '@das/contracts';

/** Returns the group in which a list shows a job. `isRunning`: the job uses slots. A job that is open for items runs even without them. */
export function toJobGroup({ state, sealed }: Pick<JobRecord, 'state' | 'sealed'>, isRunning: boolean): JobGroup {
  if (!isJobEnded(state)) return isRunning || (state === 'running' && !sealed) ? 'running' : 'waiting';
  return state === 'succeeded' || state === 'failed' ? state : 'cancelled';
}
