import { type JobId, parseJobId } from '@das/kernel';
import { sql } from '../database/sql.js';
import { openTestDatabase, storeDatabasePerTest } from '../testing/test-store.js';
import { createEventInsert } from './event-rows.js';
import { EventsRepository, eventLimits } from './events.repository.js';

describe('the table of events', () => {
  const database = storeDatabasePerTest();
  const job = parseJobId('job-1');
  const other = parseJobId('job-2');
  let opened: Awaited<ReturnType<typeof openTestDatabase>>;
  beforeEach(async () => {
    opened = await openTestDatabase(database.url);
  });
  afterEach(() => opened.dataSource.destroy());

  const append = (of: JobId, ...keys: string[]) =>
    new EventsRepository(opened.db).appendEvents({
      events: keys.map((key) => ({ key, event: { event: 'note', job: of, at: 1, message: key } })),
    });
  const readKeys = async () =>
    (await opened.db.query<{ key: string }>(sql`select key from events order by seq`)).map(({ key }) => key);

  it('loses no event of eight writers for a follower', async () => {
    const seen: string[] = [];
    const state = { isWriting: true };
    const write = async (writer: number): Promise<void> => {
      for (let n = 0; n < 100; n++) await append(job, ...[0, 1, 2, 3, 4].map((part) => `${writer} ${n * 5 + part}`));
    };
    const writing = Promise.all([0, 1, 2, 3, 4, 5, 6, 7].map(write)).finally(() => (state.isWriting = false));
    for (let after = 0, more = true; more;) {
      const { isWriting } = state;
      const page = await new EventsRepository(opened.db).readEvents({ job, after, limit: 1_000 });
      seen.push(...page.events.map(({ event }) => (event.event === 'note' ? event.message : '')));
      after = page.events.at(-1)?.seq ?? after;
      more = page.more || isWriting;
    }
    await writing;
    expect(seen.length).toBe(4_000);
    expect(seen.filter((key) => key.startsWith('7 '))).toEqual(Array.from({ length: 500 }, (_, n) => `7 ${n}`));
  });

  it('shows no event while an event with a lower position is not committed', async () => {
    const { db } = opened;
    const blocked = sql`select from pg_stat_activity where datname = current_database() and wait_event = 'advisory'`;
    const { visible, appending } = await db.runTransaction(async (query) => {
      await query(createEventInsert([{ event: 'note', job, at: 1, message: '' }], ['first']));
      const appending = append(job, 'second');
      while ((await db.query(blocked)).length === 0 && (await readKeys()).length === 0);
      return { visible: await readKeys(), appending };
    });
    await appending;
    expect({ visible, keys: await readKeys() }).toEqual({ visible: [], keys: ['first', 'second'] });
  });

  it('deletes the oldest events by age, by number for each job and kind, and by total size', async () => {
    await append(other, 'old', 'kept');
    await append(job, ...Array.from({ length: 1_500 }, (_, n) => String(n)));
    await opened.db.query(sql`update events set stored_at = stored_at - ${eventLimits.keptMs + 1} where key = 'old'`);
    await new EventsRepository(opened.db).deleteOldEvents();
    expect(await readKeys()).toHaveLength(1_501);
    await new EventsRepository(opened.db).deleteOldEvents(undefined, { ...eventLimits, perKindMax: 3 });
    expect(await readKeys()).toEqual(['kept', '1497', '1498', '1499']);
    await new EventsRepository(opened.db).deleteOldEvents(undefined, { ...eventLimits, bytesMax: 150 });
    expect(await readKeys()).toEqual(['1498', '1499']);
  });
});
