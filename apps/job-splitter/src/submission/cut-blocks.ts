import { Fault, isSandboxed, limits, nameItem } from '@das/contracts';
import type { FieldUse } from '@das/contracts/parallel';
import { ExactText, type InputFile, InputSummary, describeGrid, formatExactJson, formatGridItems } from '@das/input';
import type { Clock } from '@das/kernel';
import type { ObjectClient } from '@das/objects';
import type { CheckedSubmission } from './checked-submission.js';
import { readsLines } from './command.js';
import { BlockBuilder, type Block, type InputBlocks } from './block-builder.js';
import { createItemTooLargeFault, isItemTooLarge } from './input/blocks.js';
import { cutInput } from './input/cut-input.js';
import { cutFiles, readFileItems } from './input/file-blocks.js';
import { createFieldTest } from './input/fields.js';
import { parseGrid } from './input/grid.js';

/** The input that arrives next to a submission. */
export interface UploadedInput {
  /** The files of the input, if the submission has `input: {format}`. */
  readonly upload?: AsyncIterable<InputFile> | undefined;
  /** Description of the input files. It is filled while they are read. */
  readonly summary?: InputSummary | undefined;
}

type Source = UploadedInput & { readonly fieldUses?: readonly FieldUse[] };

/** Cuts the inline or uploaded items of a submission into blocks. @throws Fault INPUT_UNEXPECTED, INPUT_MISSING. */
export function cutBlocks(
  submission: CheckedSubmission,
  { upload, summary = new InputSummary(), fieldUses }: Source,
  objects: ObjectClient,
  clock: Clock,
): InputBlocks {
  const { input, sample } = submission;
  // The blocks of standard input are no files of the submitter, so they arrive as in a sandbox job.
  const takesPaths = !isSandboxed(submission) && submission.command?.values?.blocks === undefined;
  if (input !== undefined && ('items' in input || 'files' in input || 'grid' in input)) {
    if (upload !== undefined)
      throw new Fault('INPUT_UNEXPECTED', 'the items were sent twice: in the submission and as the part `input`', {
        field: 'input',
      });
    if ('files' in input) return cutFiles([input.files], objects, { sample, takesPaths });
    if ('items' in input) return inlineBlocks(input.items.map(formatItem));
    const axes = parseGrid(input.grid, submission.command !== undefined && submission.command.items !== 'json');
    summary.addList(describeGrid(axes));
    return inlineBlocks(formatGridItems(axes));
  }
  if (upload === undefined || input === undefined || !('format' in input)) {
    throw new Fault('INPUT_MISSING', 'the part `input` is missing', {
      field: 'input',
      expected: 'a multipart request with the parts spec, code and input',
      hint: 'to send a few items inline, use {"input":{"items":[…]}}',
    });
  }
  if (input.format === 'files')
    return cutFiles(readFileItems(upload, summary, objects, clock, takesPaths), objects, { sample, takesPaths });
  return cutInput(upload, {
    ...input,
    format: input.format,
    readsLines: readsLines(submission, fieldUses),
    isNamedField: createFieldTest(fieldUses),
    summary,
    clock,
  });
}

const formatItem = (item: unknown): string => (item instanceof ExactText ? item.text : formatExactJson(item));

/** Packs the JSON texts of items. @throws Fault if an item is too large. */
export function* inlineBlocks(items: Iterable<string>): Iterable<readonly Block[]> {
  const builder = new BlockBuilder();
  let batch: string[] = [];
  let chars = 0;
  for (const item of items) {
    if (isItemTooLarge(item)) throw createItemTooLargeFault(`${nameItem(builder.items + batch.length)} of the input`);
    batch.push(item);
    chars += item.length + 1;
    if (chars < limits.blockBytes) continue;
    yield builder.addAll(batch);
    batch = [];
    chars = 0;
  }
  yield [...builder.addAll(batch), ...builder.flush()];
}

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
