import type { JobId } from '@das/kernel';
import type { Query } from '../database/database.service.js';
import { sql } from '../database/sql.js';

/** Filters the given objects. The job, or an earlier job that it continues, must refer to them. */
export async function findHeld(query: Query, names: readonly string[], job: JobId): Promise<string[]> {
  const rows = await query<{ sha256: string }>(
    sql`select distinct o.sha256 from jobs j join job_objects o on o.job_no = any(array[j.no, j.input_of] || j.results_of)
     where j.id = ${job} and o.sha256 = any(${names})`,
  );
  return rows.map(({ sha256 }) => sha256);
}

/** Filters the given objects. The user must have stored them, or have a job that holds them. Each condition uses another index. */
export async function findUsable(query: Query, names: readonly string[], user: string): Promise<string[]> {
  const rows = await query<{ sha256: string }>(
    sql`select sha256 from objects c where sha256 = any(${names}) and sealed and (${user} = any(users)
       or files is not null and exists (select from jobs where code = c.sha256 and owner = ${user})
       or exists (select from job_objects o join jobs j on j.no = o.job_no where o.sha256 = c.sha256 and j.owner = ${user})
       or exists (select from jobs j join job_objects o on o.job_no = any(j.input_of || j.results_of)
         where o.sha256 = c.sha256 and j.input_of is not null and j.owner = ${user}))`,
  );
  return rows.map(({ sha256 }) => sha256);
}
