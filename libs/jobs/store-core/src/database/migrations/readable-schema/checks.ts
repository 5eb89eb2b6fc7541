/**
 * Returns a statement that adds the check constraint `name` to a table whose column `jobNo` has the number of a job.
 *
 * The check exempts the jobs that exist already. With `not valid` alone, Postgres would skip their rows now, but would check each row that
 * is updated or moved later. A damaged job could then not be cancelled, and could fail a statement for many jobs.
 */
const addCheck = (table: string, name: string, condition: string, jobNo = 'job_no'): string => `do $do$
  declare exemption text := (select '${jobNo} <= ' || max(no) || ' or ' from jobs);
  begin
    execute format('alter table ${table} add constraint ${table}_${name}_check check (%s(%s)) not valid', exemption, $$${condition}$$);
  end $do$`;

/**
 * The table `jobs` comes first, because commits also lock it first.
 * Postgres prepares a check again for each statement, so the tables that each commit writes have only short ones. The key of an ended part
 * comes from an open part, which was checked.
 */
export const checks = [
  addCheck(
    'jobs',
    'state',
    `state in ('submitted', 'splitting', 'running', 'gathering', 'succeeded', 'failed', 'cancelled')`,
    'no',
  ),
  addCheck('jobs', 'counts', 'generation >= 1 and items >= 0 and cut >= 0 and retries >= 0', 'no'),
  addCheck('blocks', 'range', 'from_item >= 0 and to_item >= from_item and bytes >= 0'),
  addCheck('open_parts', 'key', 'kind between 0 and 4 and from_item >= 0 and to_item > from_item and tries >= 0'),
  addCheck('open_parts', 'remote_use', `last_remote_use in ('', 'trial', 'final')`),
  addCheck('parts', 'state', 'state between 0 and 3'),
  addCheck('outputs', 'kind', 'kind between 0 and 6'),
  addCheck('staged_outputs', 'kind', 'kind between 0 and 6'),
];
