// @tier ci
import { Scenario, createLines, decodeText } from '@das/store-core/testing/contract';
import { FakeClock, until } from '@das/testing';
import pg from 'pg';
import { type TestStore, storeDatabasePerTest, testStore } from '../testing/test-store.js';

const database = storeDatabasePerTest();
const clock = new FakeClock();
let store: TestStore;
let scenario: Scenario;

beforeEach(async () => {
  store = await testStore(database.url, clock);
  scenario = new Scenario(store, store);
  await scenario.lead();
});
afterEach(async () => {
  jest.restoreAllMocks();
  await store.close();
});

it('parts that start together read their items from any place in a block', async () => {
  const job = await scenario.createWithItems(createLines(0, 1_000), 1_000);
  const starts = [900, 0, 127, 128, 129, 256, 997, 511];
  const pages = await Promise.all(starts.map((from) => store.readItems({ job, generation: 1, from, to: from + 3 })));
  expect(pages.map(({ raw }) => decodeText(raw))).toEqual(starts.map((from) => createLines(from, from + 3)));
});

it.each([1, 64])('%d parts at once need the statements of one', async (count) => {
  const job = await scenario.createWithItems(createLines(0, 100), 100);
  const query = jest.spyOn(pg.Client.prototype, 'query');
  const takeCount = (): number => query.mock.calls.splice(0).length;
  const parts = await scenario.assign(job, [...Array(count + 1).keys()]);
  const assign = takeCount();
  await Promise.all(parts.map((_, from) => store.readItems({ job, generation: 1, from, to: from + 1 })));
  const read = takeCount();
  await Promise.all(parts.map((part) => store.findLiveAttempt({ job, generation: 1, part, attempt: 1 })));
  const check = takeCount();
  await Promise.all(parts.map((part) => scenario.commit(job, part)));
  expect({ assign, read, check, commit: takeCount() }).toEqual({ assign: 5, read: 2, check: 2, commit: 6 });
});

it('a part searches its own block if a concurrent search has not found it', async () => {
  const job = await scenario.createWithItems(createLines(0, 10), 10);
  const read = (from: number, to: number) => store.readItems({ job, generation: 1, from, to });
  const [beyond, inside] = await Promise.all([read(10, 11), read(2, 4)]);
  expect(decodeText(beyond.raw)).toBe('');
  expect(decodeText(inside.raw)).toEqual(createLines(2, 4));
});

it('the commits of long parts wait for each other, and the commit of a short part does not wait', async () => {
  const job = await scenario.create();
  const [first, short, second] = await scenario.assign(job, [0, 3, 6, 10]);
  const query = jest.spyOn(pg.Client.prototype, 'query');
  const commitLong = (part = first!) => scenario.commit(job, part, { more: { busyMs: 5_000 } });
  const long = [commitLong(first)];
  expect(await scenario.commit(job, short!)).toMatchObject({ commit: 1 });
  long.push(commitLong(second));
  await until(async () => (await store.getJob({ job })).counts?.open === 2);
  clock.advance(25);
  expect(await Promise.all(long)).toMatchObject([{ commit: 2 }, { commit: 3 }]);
  expect(query.mock.calls.filter(([text]: unknown[]) => text === 'commit')).toHaveLength(2);
});
