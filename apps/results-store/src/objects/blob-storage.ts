import { Fault, limits } from '@das/contracts';
import { type Clock, formatBytes } from '@das/kernel';
import type { ObjectStorage } from '@das/objects';
import { compress, decompress } from '../database/compression.js';
import type { Database } from '../database/database.service.js';
import { sql } from '../database/sql.js';
import { BlobEntity } from './blob.entity.js';
import { ObjectEntity } from './object.entity.js';

/**
 * Interval at which the total size of all objects is read from the database (ms). Other instances store objects too, so this instance
 * cannot count the bytes itself.
 */
const countMs = 10_000;

/** Stores the pages of objects in the table `blobs`. */
export class BlobObjectStorage implements ObjectStorage {
  #used = 0;
  #bytesMax = 0;
  #countedMs = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly db: Database,
    private readonly clock: Clock,
    private readonly readBytesMax: () => Promise<number>,
  ) {}

  async put(key: string, page: number, bytes: Uint8Array): Promise<void> {
    await this.#checkSpace(bytes.length);
    const { compressed, data } = await compress(bytes);
    await this.db.query(
      sql`insert into blobs (digest, chunk, compressed, data) values (${key}, ${page}, ${compressed}, ${Buffer.from(data)})
       on conflict (digest, chunk) do update set touched_at = excluded.touched_at, compressed = excluded.compressed, data = excluded.data`,
    );
  }

  async get(key: string, page: number): Promise<Uint8Array | undefined> {
    const [blob] = await this.db.query<{ compressed: boolean; data: Buffer }>(
      sql`select compressed, data from blobs where digest = ${key} and chunk = ${page}`,
    );
    return blob && decompress(blob);
  }

  async delete(key: string): Promise<void> {
    await this.db.withEntityManager((entities) => entities.delete(BlobEntity, { digest: key }));
  }

  async #checkSpace(bytes: number): Promise<void> {
    const now = this.clock.monotonic();
    if (now - this.#countedMs > countMs) {
      this.#countedMs = now;
      this.#bytesMax = await this.readBytesMax();
      const sum = `sum(greatest(bytes, pages * ${limits.pageBytesMax}::bigint))::bigint`;
      const row = await this.db.withEntityManager((entities) =>
        entities.createQueryBuilder(ObjectEntity, 'copy').select(sum, 'used').getRawOne<{ used: number | null }>(),
      );
      this.#used = row?.used ?? 0;
    }
    // The limit may have been raised a moment ago, as the hint says.
    if (this.#used + bytes > this.#bytesMax) this.#bytesMax = await this.readBytesMax();
    if (this.#used + bytes > this.#bytesMax)
      throw new Fault(
        'OBJECTS_FULL',
        `the database has ${formatBytes(this.#used)} of objects, and at most ${formatBytes(this.#bytesMax)} are allowed`,
        {
          hint: 'raise the limit with das config set objects-size SIZE, or set DAS_OBJECTS to a folder or an S3 bucket',
        },
      );
    this.#used += bytes;
  }
}
