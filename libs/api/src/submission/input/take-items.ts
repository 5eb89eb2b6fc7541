import type { Block } from './block-builder.js';
import type { InputBlocks } from './uploads.js';

const newline = 0x0a;

/** Yields only the first `max` items of an input. Then stops reading it. */
export async function* takeItems(blocks: InputBlocks, max: number): AsyncGenerator<readonly Block[], void> {
  for await (const complete of blocks) {
    yield complete.filter(({ from }) => from < max).map((block) => cutBlock(block, max));
    if ((complete.at(-1)?.to ?? 0) >= max) return;
  }
}

function cutBlock(block: Block, max: number): Block {
  if (block.to <= max) return block;
  let end = 0;
  for (let item = block.from; item < max; item += 1) end = block.bytes.indexOf(newline, end) + 1;
  return { ...block, to: max, bytes: block.bytes.subarray(0, end) };
}
