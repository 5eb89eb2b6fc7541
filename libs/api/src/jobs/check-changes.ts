import { Fault, type JobChanges, type JobRecord, changeableFields, getOption, optionNeeds } from '@das/contracts';
import { formatDuration } from '@das/kernel';

const createFault = (field: string, reason: string, hint?: string): Fault =>
  new Fault('REQUEST_INVALID', `${field}: ${reason}`, { field, ...(hint !== undefined && { hint }) });

/** @throws Fault REQUEST_INVALID if there is no change, or if one cannot take effect in this job. `now` is the current Unix time (ms). */
export function checkChanges({ spec, createdAt }: JobRecord, changes: JobChanges, now: number): void {
  const given = changeableFields.filter(({ path }) => getOption(changes, path) !== undefined);
  if (given.length === 0)
    throw new Fault('REQUEST_INVALID', 'the request changes no option', {
      expected: `at least one of ${changeableFields.map(({ path }) => path).join(', ')}`,
    });
  for (const { path, needs } of given) {
    if (needs !== undefined && !spec.functions.map)
      throw createFault(path, `this option applies only to ${optionNeeds[needs]}`);
  }
  const { rate, deadlineMs } = changes;
  if (rate && spec.command?.perItem === false)
    throw createFault(
      'rate',
      `one process of the command reads many items, so the nodes cannot delay single items`,
      `das cancel ${spec.job}; das retry ${spec.job} --rate ${rate} keeps the finished items, and starts a process for each other item`,
    );
  if (deadlineMs && createdAt + deadlineMs <= now)
    throw createFault(
      'deadlineMs',
      `a deadline counts from the creation of the job, which was ${formatDuration(now - createdAt)} ago`,
      `choose a longer time, or end the job with das cancel ${spec.job}`,
    );
}
