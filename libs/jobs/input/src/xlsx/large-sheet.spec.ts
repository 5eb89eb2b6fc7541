// @tier release
// @isolated It sets a flag of V8, and measures the memory of the process.
import { Readable } from 'node:stream';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type { Pair } from '../core/table.js';
import { openFiles } from '../testing/read-files.js';
import { writeTable } from '../write-table.js';

const rowCount = 500_000;
const batchRows = 500;
/** The rows have more than 100 MB of text. Their file, which is in memory, has less than 10 MB. */
const growthBytesMax = 50e6;
const text = 'a'.repeat(200);

function* listBatches(): Generator<Pair[], void> {
  for (let from = 0; from < rowCount; from += batchRows)
    yield Array.from({ length: batchRows }, (_, at) => ({ item: String(from + at), result: `"${text}"` }));
}

/** Passes the chunks on, and checks after every 100 of them that the reachable memory has stayed within the limit. */
async function* checkMemory(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void> {
  setFlagsFromString('--expose-gc');
  const collectGarbage = runInNewContext('gc') as () => void;
  const measureBytes = (): number => {
    // The second collection waits until the buffers of the first one are freed.
    collectGarbage();
    collectGarbage();
    const { heapUsed, external } = process.memoryUsage();
    return heapUsed + external;
  };
  const before = measureBytes();
  let count = 0;
  for await (const chunk of chunks) {
    if (count++ % 100 === 0) expect(measureBytes() - before).toBeLessThan(growthBytesMax);
    yield chunk;
  }
}

async function* selectFilled(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void> {
  for await (const chunk of chunks) if (chunk.length > 0) yield chunk;
}

it('a workbook with 500,000 rows is written and read without keeping its rows in memory', async () => {
  const chunks = await Array.fromAsync(checkMemory(writeTable('xlsx', () => Readable.from(listBatches()))));
  let count = 0;
  let last: string | undefined;
  for await (const { lines } of openFiles({ 'x.xlsx': Buffer.concat(chunks) }, { chunkBytes: 65_536 }))
    for await (const chunk of checkMemory(selectFilled(lines))) {
      const rows = Buffer.from(chunk).toString().trimEnd().split('\n');
      count += rows.length;
      last = rows.at(-1);
    }
  expect(count).toBe(rowCount);
  expect(last).toBe(JSON.stringify({ item: String(rowCount - 1), result: text }));
}, 600_000);
