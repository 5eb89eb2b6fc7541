import { claimTerm, currentTerm } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { type TestStore, storeDatabasePerTest, testStore } from '../testing/test-store.js';

const database = storeDatabasePerTest();
let store: TestStore;

beforeEach(async () => {
  store = await testStore(database.url);
});
afterEach(() => store.close());

it('names the node that has claimed the term as the leader', async () => {
  await store.request(claimTerm, { node: parseNodeId('node-1'), above: 0 });
  expect(await store.request(currentTerm, {})).toMatchObject({ term: 1, leader: 'node-1' });
});
