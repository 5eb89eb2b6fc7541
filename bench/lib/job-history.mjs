// Fills a database with ended jobs. They are copies of the rows of one real job, because running a million jobs would take hours.
import pg from 'pg';

/** The number of failed jobs, and the number of jobs of the user `admin`. They are the oldest ones. */
export const rareJobs = 20;
const dayMs = 86_400_000;
/** The history is a little shorter than the default retention, so that no job expires by itself. */
const historyMs = 6.9 * dayMs;
const failure = JSON.stringify({ code: 'SCRIPT_ERROR', message: 'item 0 has failed' });

/** Calls `use` with a connection to the database. */
export async function withDatabase(url, use) {
  const client = new pg.Client(url);
  await client.connect();
  return use(client).finally(() => client.end());
}

/** Inserts a row for each row of `source`, in which `original` is a row of `table`. `changes` has an SQL expression for some columns. */
async function copyRows(client, table, source, changes) {
  const { rows } = await client.query(
    `select column_name as name from information_schema.columns
    where table_name = $1 and table_schema = current_schema() and is_identity = 'NO'`,
    [table],
  );
  const values = rows.map(({ name }) => changes[name] ?? `original."${name}"`);
  const names = rows.map(({ name }) => `"${name}"`);
  await client.query(
    `insert into ${table} (${names.join()}) select ${values.join()} from ${table} original, ${source}`,
  );
}

function copyJob(client, id, count) {
  // An odd factor gives each copy another ID, and scatters the IDs as random ones would be.
  const copyId = `'j-' || lpad(to_hex((n::bigint * 2654435761) % 1099511627776), 10, '0')`;
  const shift = `((${count} - n + 1) * ${historyMs / count})::bigint`;
  return copyRows(client, 'jobs', `generate_series(1, ${count}) n where original.id = '${id}'`, {
    id: copyId,
    spec: `replace(original.spec, '${id}', ${copyId})`,
    owner: `case when (n - 1) / ${rareJobs} = 1 then 'admin' else original.owner end`,
    state: `case when n <= ${rareJobs} then 'failed' else original.state end`,
    failure: `case when n <= ${rareJobs} then '${failure}' end`,
    ...Object.fromEntries(
      ['created_at', 'touched_at', 'finished_at'].map((time) => [time, `original.${time} - ${shift}`]),
    ),
  });
}

/** Copies the rows that belong to the job: its input, parts and results, its place in the stream of ended jobs, and its events for a day. */
async function copyRowsOfJob(client, id) {
  const copies = `jobs copy, jobs job where job.id = '${id}' and copy.no > job.no`;
  const { rows } = await client.query(
    `select table_name from information_schema.columns join information_schema.tables using (table_schema, table_name)
    where column_name = 'job_no' and table_type = 'BASE TABLE'`,
  );
  for (const { table_name } of rows)
    await copyRows(client, table_name, `${copies} and original.job_no = job.no`, { job_no: 'copy.no' });
  const isRecent = `copy.finished_at > job.finished_at - ${0.9 * dayMs}`;
  await copyRows(client, 'events', `${copies} and original.job = job.id and ${isRecent}`, {
    job: 'copy.id',
    stored_at: 'copy.finished_at',
  });
  await client.query(`delete from ended_jobs;
    insert into ended_jobs (no, finished_at, owner, job, state)
      select row_number() over (partition by owner order by finished_at), finished_at, owner, id, state from jobs;
    insert into ended_job_streams (owner, deleted_no, last_no) select owner, 0, max(no) from ended_jobs group by owner
      on conflict (owner) do update set last_no = excluded.last_no;
    insert into submission_keys (owner, key, job) select owner, md5(id), id from jobs on conflict do nothing`);
}

const mergeCounts = `with merged as (delete from job_counts returning *)
  insert into job_counts (hour, owner, state, jobs) select hour, owner, state, sum(jobs) from merged group by 1, 2, 3`;

/** Adds `count` copies of the ended job `id`, spread over a week. Then does what the retention and autovacuum would have done in that time. */
export function addHistory(url, id, count) {
  return withDatabase(url, async (client) => {
    await copyJob(client, id, count);
    await copyRowsOfJob(client, id);
    await client.query(mergeCounts);
    await client.query('vacuum full job_counts');
    await client.query('vacuum analyze');
  });
}

/** Makes `count` old jobs older than the retention. The rare jobs stay. */
export function expireJobs(url, count) {
  const oldest = `select no from jobs order by created_at offset ${2 * rareJobs} limit ${count}`;
  const update = `update jobs set finished_at = finished_at - ${7 * dayMs} where no in (${oldest})`;
  return withDatabase(url, (client) => client.query(update));
}
