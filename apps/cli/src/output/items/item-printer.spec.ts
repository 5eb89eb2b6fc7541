import { Readable } from 'node:stream';
import { outputStreams } from '@das/contracts';
import { BatchWriter, ItemPrinter } from './item-printer.js';

it.each(outputStreams)('writes a long %s in whole lines, so that no message can break one', async (stream) => {
  const bytes = Buffer.from(Array.from({ length: 50_000 }, (_, line) => `${line}\n`).join(''));
  const pieces = [bytes.subarray(0, 70_001), bytes.subarray(70_001, 140_003), bytes.subarray(140_003)];
  const writes: Uint8Array[] = [];
  const writer = new BatchWriter({ [stream]: async (written: Uint8Array) => void writes.push(written) });
  const output = { stdout: '', stderr: '', [stream]: { $bytes: bytes.length, sha256: 'a'.repeat(64) } };
  await new ItemPrinter(writer, () => Readable.from(pieces)).print([{ item: 0, output }]);
  expect(Buffer.concat(writes).equals(bytes)).toBe(true);
  expect(writes.map((written) => written.at(-1))).toEqual([0x0a, 0x0a, 0x0a]);
});
