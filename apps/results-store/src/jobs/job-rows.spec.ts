import { sql } from '../database/sql.js';
import { openTestDatabase, storeDatabasePerTest } from '../testing/test-store.js';
import { encodeEndedState } from '../database/codes.js';
import { countsColumns, countsJoin } from './job-rows.js';

const database = storeDatabasePerTest();

// The leader counts the items of every job in each poll, and an open job can run for months.
it('counts the items of a job without reading its committed or divided parts', async () => {
  const { db, dataSource } = await openTestDatabase(database.url);
  try {
    await db.query(sql`
      insert into parts (job_no, generation, kind, from_item, to_item, tries, state, busy_ms, fatal, attempts, failure)
      select 1, 1, 1, item, item + 1, state, state, 0, false, '[]', '' from generate_series(1, 1000) as item,
        unnest(${[encodeEndedState('committed'), encodeEndedState('replaced')]}::int[]) as state`);
    const plan = await db.query(
      sql`explain analyze select ${countsColumns} from (select 1 as no, 1 as generation) j ${countsJoin}`,
    );
    expect(JSON.stringify(plan)).not.toMatch(/Rows Removed|actual [^)]*rows=\d{3}/);
  } finally {
    await dataSource.destroy();
  }
});
