import { createReadStream, existsSync } from 'node:fs';
import { join } from 'node:path';
import { limits, storageKeySchema } from '@das/contracts';
import type pg from 'pg';
import { listOuterObjects, listTables } from './session.js';

/** Copies the objects of a stopped cluster from a folder into its database, in one transaction. Returns their number. It can be repeated. */
export async function copyObjectsIntoDatabase(db: pg.Client, folder: string): Promise<number> {
  if (!(await listTables(db)).includes('objects')) return 0;
  let copied = 0;
  await db.query('begin');
  for (const { key } of await listOuterObjects(db)) {
    const file = join(folder, storageKeySchema.parse(key));
    if (!existsSync(file)) continue;
    let page = 0;
    for await (const data of createReadStream(file, { highWaterMark: limits.pageBytesMax }))
      await db.query('insert into blobs (digest, chunk, data) values ($1, $2, $3)', [key, page++, data]);
    copied += 1;
  }
  await db.query('commit');
  return copied;
}
