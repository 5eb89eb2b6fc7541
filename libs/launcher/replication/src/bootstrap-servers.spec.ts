import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { updateHomeRecord } from '@das/cluster-home';
import { checkHomeHasDatabase, checkHomeHasNoData, listObjectFolders } from './bootstrap-servers.js';

let home: string;
const saveStart = (settings: Record<string, string>) => updateHomeRecord(home, { up: { options: {}, settings } });

beforeEach(async () => (home = await mkdtemp(join(tmpdir(), 'das-found-'))));
afterEach(() => rm(home, { recursive: true }));

it('copies the objects of earlier starts, also if new ones go to S3', async () => {
  const own = join(home, 'objects');
  const shared = join(home, 'shared');
  await mkdir(own);
  await saveStart({ DAS_OBJECTS: shared });
  await expect(listObjectFolders(home, 's3://new')).rejects.toThrow('the folder is missing');
  await mkdir(shared);
  expect(await listObjectFolders(home, 's3://new')).toEqual([own, shared]);
});

it('does not leave objects behind in S3', async () => {
  await saveStart({ DAS_OBJECTS: 's3://old' });
  await expect(listObjectFolders(home, 'postgres')).rejects.toThrow('are in s3://old');
  expect(await listObjectFolders(home, 's3://old')).toEqual([]);
});

it('does not leave jobs behind in an external database', async () => {
  await checkHomeHasDatabase(home);
  await saveStart({ DAS_DATABASE_URL: 'postgres://db/das' });
  await expect(checkHomeHasDatabase(home)).rejects.toThrow('in an external database');
});

it('does not overwrite the keys of a cluster whose database is elsewhere', async () => {
  await checkHomeHasNoData(home);
  await saveStart({ DAS_DATABASE_URL: 'postgres://db/das' });
  await expect(checkHomeHasNoData(home)).rejects.toThrow('belongs to another cluster');
});
