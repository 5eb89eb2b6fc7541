import { parseJobId } from '@das/kernel';
import type { Database } from '../database/database.service.js';
import { type Sql, raw, toPrepared } from '../database/sql.js';
import { openTestDatabase, storeDatabasePerTest } from '../testing/test-store.js';
import { OutputsRepository } from './outputs.repository.js';

const database = storeDatabasePerTest();

// A connection keeps the plan that it made while the table was empty.
it('finds the next commits with their index, also in the plan for an empty table', async () => {
  const { db, dataSource } = await openTestDatabase(database.url);
  try {
    let plan = '';
    const explain = (statement: Sql) =>
      db.runTransaction(async (query) => {
        const { text, values = [] } = toPrepared(statement);
        await query(raw(`prepare probe as ${text}`));
        plan = JSON.stringify(await query(raw(`explain execute probe(${values.map(() => 'null').join()})`)));
        return [];
      });
    const after = { commit: 2, from: -1, seq: 0 };
    const request = { job: parseJobId('j-1'), kind: 'map' as const, bucket: 0, skipFailed: false, after };
    await expect(new OutputsRepository({ query: explain } as unknown as Database).readOutput(request)).rejects.toThrow(
      'j-1',
    );
    expect(plan).toMatch(/Index Scan using outputs_commits.*Index Cond.*ROW\(commit_no, from_item, seq\) >/);
  } finally {
    await dataSource.destroy();
  }
});
