import { type OutputFile, type OutputRow, type readOutput, type RequestOf, limits } from '@das/contracts';
import { parseJobId } from '@das/kernel';
import type { StoreClient } from '@das/store-client';
import { JobFilesService } from './job-files.service.js';

const job = parseJobId('j');
const sha256 = '0'.repeat(64);

/** Returns a `JobFilesService` whose store contains these rows. Each row lists files, and begins at the position `from`. */
function openFiles(rows: ReadonlyArray<{ from: number; bucket?: number; files: ReadonlyArray<Partial<OutputFile>> }>) {
  const stored = rows.map(({ from, bucket = 0, files }) => {
    const text = files.map((file) => `${JSON.stringify({ path: 'a', bytes: 1, sha256, ...file })}\n`).join('');
    return { row: { bucket, from, seq: 0, bytes: text.length } as OutputRow, text };
  });
  const ask = async (_: unknown, { bucket, after }: RequestOf<typeof readOutput>) => {
    const { from, seq } = after ?? { from: -1, seq: 0 };
    const found = stored.filter(
      ({ row }) => row.bucket === bucket && (row.from > from || (row.from === from && row.seq > seq)),
    );
    const raw = Buffer.from(found.map(({ text }) => text).join(''));
    return { body: { rows: found.map(({ row }) => row), more: false }, raw };
  };
  const retry = (_: number, act: () => Promise<unknown>) => act();
  const readJob = async () => ({ record: { spec: {} } });
  return new JobFilesService({ ask, retry, readJob } as unknown as StoreClient);
}

describe('the files of a job', () => {
  const files = openFiles([
    { from: 250, files: [{ item: 251 }, { item: 255 }] },
    { from: 256, files: [{ item: 256 }, { item: 300 }, { item: 300, path: 'b' }] },
    { from: 0, bucket: 2, files: [{ step: 'gather', path: 'sum' }] },
  ]);

  it.each([
    ['a', undefined, { item: 251 }],
    ['b', undefined, { item: 300 }],
    ['a', 255, { item: 255 }],
    ['b', 300, { item: 300 }],
    ['sum', undefined, { step: 'gather' }],
  ])('are found by path %s and item %s, although a row lists several items', async (path, item, expected) => {
    expect(await files.find(job, path, item)).toMatchObject({ path, ...expected });
  });

  it('are not found for an item that did not write them', async () => {
    for (const item of [252, 299, 301])
      await expect(files.find(job, 'a', item)).rejects.toMatchObject({ code: 'NOT_FOUND' });
  });

  it('are listed in pages that fit into a NATS message, even if their paths are long', async () => {
    const long = openFiles([{ from: 0, files: Array.from({ length: 1_000 }, () => ({ path: 'é'.repeat(1_500) })) }]);
    const page = await long.readPage(job, 1_000, undefined);
    expect(Buffer.byteLength(JSON.stringify(page))).toBeLessThan(limits.payloadBytesMax);
    expect(page.next).toBeDefined();
  });

  it('are listed from an item, and by a part of their path', async () => {
    const list = async (filter: object) =>
      (await files.readPage(job, 9, undefined, filter)).files.map(({ item, path }) => `${item ?? ''}${path}`);
    expect(await list({ fromItem: 300 })).toEqual(['300a', '300b', 'sum']);
    expect(await list({ search: 'B' })).toEqual(['300b']);
  });

  it('are searched in steps, so that one request does not read millions of files', async () => {
    const { files: none, next } = await files.readPage(job, 9, undefined, { search: 'b' }, 4);
    expect(none).toEqual([]);
    expect(await files.readPage(job, 9, next, { search: 'b' }, 4)).toEqual({
      files: [expect.objectContaining({ path: 'b' })],
    });
  });

  it('are listed in pages', async () => {
    const pages: number[] = [];
    for (let after: string | undefined, more = true; more;) {
      const { files: found, next } = await files.readPage(job, 2, after);
      pages.push(found.length);
      after = next;
      more = next !== undefined;
    }
    expect(pages).toEqual([2, 2, 2]);
  });
});
