// @tier ci
import { objectStorageContract } from '@das/objects/testing';
import { SystemClock } from '@das/platform';
import { openTestDatabase, storeDatabasePerTest } from '../testing/test-store.js';
import { BlobObjectStorage } from './blob-storage.js';

const postgres = storeDatabasePerTest();
const clock = new SystemClock();
let open: (readBytesMax: () => Promise<number>) => BlobObjectStorage;
let close: () => Promise<void>;

beforeEach(async () => {
  const { db, dataSource } = await openTestDatabase(postgres.url);
  open = (readBytesMax) => new BlobObjectStorage(db, clock, readBytesMax);
  close = () => dataSource.destroy();
});
afterEach(() => close());

objectStorageContract('Postgres', () => open(async () => 1024 ** 3));

describe('BlobObjectStorage', () => {
  it('refuses more bytes than allowed, and says how to continue', async () => {
    let bytesMax = 1_500;
    const storage = open(async () => bytesMax);
    await storage.put('o-1', 0, Buffer.alloc(1_000));
    await expect(storage.put('o-1', 1, Buffer.alloc(1_000))).rejects.toMatchObject({
      code: 'OBJECTS_FULL',
      message: 'the database has 1000 bytes of objects, and at most 1.5 KiB are allowed',
      hint: expect.stringContaining('das config set objects-size'),
    });
    bytesMax = 2_000;
    await storage.put('o-1', 1, Buffer.alloc(1_000));
  });
});
