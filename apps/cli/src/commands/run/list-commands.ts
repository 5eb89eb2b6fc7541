/* Shows the commands of a job before its submission, which a job log that counts by numbers needs. */
import { Readable } from 'node:stream';
import type { Upload } from '../../input/input.js';
import type { Work } from '../../input/run-line/open-values.js';
import { describeCommand } from '../../input/run-line/place-items.js';
import { isReadOnce, readAllItems } from '../../input/run-line/read-items.js';
import type { SlotCommand } from '../../output/items/log-numbers.js';
import type { ItemPlan } from '../../plan/items.js';

/** Returns an input that can be read twice. A pipe is kept in memory for that, unless it has no end or consists of blocks. */
export async function keepPipe(upload: Upload | undefined, { sample }: ItemPlan): Promise<Upload | undefined> {
  if (upload === undefined || !isReadOnce(upload) || !hasListedItems(upload) || sample !== undefined) return upload;
  const parts = [];
  for (const part of upload.parts) {
    const chunks = await Array.fromAsync(part.open());
    parts.push({ ...part, open: () => Readable.from(chunks) });
  }
  upload.close?.();
  return { ...upload, parts, close: undefined };
}

/** All blocks of `--pipe` have the same command. */
const hasListedItems = (upload: Upload): boolean => !('open' in upload.input) && upload.listBlocks === undefined;

/** Yields the command of each item, as a job log has it. Yields nothing if the input cannot be read twice. @throws UsageError. */
export async function* listCommands({ program, upload }: Work, items: ItemPlan): AsyncGenerator<SlotCommand, void> {
  if (upload !== undefined && (isReadOnce(upload) || !hasListedItems(upload))) return;
  const command = describeCommand(program);
  const inputFiles = upload?.list !== undefined;
  const renderer = (await import('../../core/items/render-item.js')).createItemRenderer({ ...command, inputFiles });
  let number = 0;
  for await (const item of readAllItems({ ...items, upload, command })) {
    number += 1;
    if (number > (items.sample ?? Infinity)) return;
    yield renderer.formatCommand.bind(renderer, inputFiles ? `{"path":${item}}` : item, number);
  }
}
