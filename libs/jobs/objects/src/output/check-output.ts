import { crc32 } from 'node:zlib';
import { Fault, type OutputObject } from '@das/contracts';
import { succeeds } from '@das/kernel';

/**
 * Passes on the stored output of a command, and compares it with its result. `report` notifies the store of damage. Otherwise the store
 * would keep this copy when the same bytes arrive again.
 * @throws Fault OBJECT_DAMAGED after the last piece.
 */
export async function* checkOutput(
  pieces: AsyncIterable<Uint8Array>,
  expected: OutputObject,
  report: () => Promise<unknown>,
): AsyncGenerator<Uint8Array, void> {
  let bytes = 0;
  let sum = 0;
  for await (const piece of pieces) {
    // zlib resets the sum for a piece without memory.
    if (piece.length === 0) continue;
    bytes = bytes + piece.length;
    sum = crc32(piece, sum);
    yield piece;
  }
  if (bytes === expected.$bytes && sum === (expected.crc32 ?? sum)) return;
  await succeeds(report());
  throw new Fault('OBJECT_DAMAGED', `the stored output ${expected.sha256.slice(0, 12)}… is damaged`, {
    hint: 'discard what was printed, check the disk of the storage, and run the job again',
  });
}
