/* Opens the input of a command by the rules of GNU parallel. The client cuts it into items, so the cluster guesses no format (ADR 24). */
import { findPlaceholders } from '@das/contracts/parallel';
import { standardInputName } from '@das/input';
import { countCores } from '@das/platform/basics';
import { type CommandSizeLimits, countCommands } from '../../core/items/groups.js';
import { cutLines } from '../../core/items/lines.js';
import {
  type ValueOptions,
  countValues,
  describeGroups,
  formatItem,
  readHeaders,
  readValues,
} from '../../core/items/values.js';
import type { ItemPlan } from '../../plan/items.js';
import type { ProcessIo } from '../../process-io.js';
import type { Upload } from '../input.js';
import type { Program } from '../program.js';
import { type Lists, closeInput, openBlocks, toUpload } from './open-lists.js';
import { describeCommand, placeItems, watchPlaceholders } from './place-items.js';

interface ValueContext {
  readonly io: ProcessIo;
  readonly note: (message: string) => void;
}

/** A program with its input. */
export interface Work {
  readonly program: Program;
  readonly upload: Upload | undefined;
}

/** The size of the reference to the variable with a value, and of the space before it (bytes). */
const referenceBytes = '${DAS_V10_1000+"$DAS_V10_1000"} '.length;

/** The result must not depend on the cluster, so these are not its slots. */
const countSlots = ({ jobs }: ItemPlan): number => countCommands(jobs, countCores());

/** Returns a command with the blocks of `--pipe`. @throws UsageError. */
export async function openPipeBlocks({ io, note }: ValueContext, items: ItemPlan, given: Program): Promise<Work> {
  const { lists, itemOptions = {} } = items;
  const values = { blocks: itemOptions.blocks, count: Number(itemOptions.blocks === 'file') };
  const program = placeItems(given, { values }, items, note);
  const sizes = { slots: countSlots(items), blocksMax: items.sample ?? Infinity };
  return { program, upload: await openBlocks(lists, itemOptions, sizes, io) };
}

/** Returns a command with the items of its lists, or else of the bytes of standard input. @throws UsageError. */
export async function openValues(
  { io, note }: ValueContext,
  items: ItemPlan,
  given: Program,
  input: Lists | AsyncIterable<Uint8Array>,
): Promise<Work & { readonly upload: Upload }> {
  const valueOptions: ValueOptions = { ...items.itemOptions, colsep: items.format?.delimiter };
  const isPiped = !('sources' in input);
  const lists = isPiped
    ? { name: standardInputName, sources: [{ batches: cutLines(input, valueOptions), isLinked: false }] }
    : input;
  const count = countValues(lists.sources.length, valueOptions);
  const { names, sources } = await readHeaders(lists.sources, valueOptions);
  const program = placeItems(
    given,
    { values: { count, names, ...describeGroups(lists.sources.length, valueOptions) } },
    items,
    note,
  );
  const watch = await watchPlaceholders(program, undefined, note);
  const room = { ...measureCommand(program), slots: countSlots(items), onCut: createCutNote(note) };
  const upload = toUpload(lists.name, async function* () {
    let left = items.sample ?? Infinity;
    for await (const rows of readValues(sources, valueOptions, room)) {
      yield rows.slice(0, left).map((values) => (watch?.(values), formatItem(values, count)));
      // The input of a sample can be endless.
      if ((left -= rows.length) <= 0) return;
    }
  });
  return { program, upload: isPiped ? { ...upload, close: () => closeInput(io) } : upload };
}

function measureCommand(program: Program): Pick<CommandSizeLimits, 'bytesPerValue' | 'uses' | 'commandBytes'> {
  const { text, words = [], values } = describeCommand(program);
  const source = [text, ...words].join(' ');
  const countUses = (part: string): number =>
    findPlaceholders(part, { values }, 'word').filter(({ position }) => position === undefined).length;
  const uses = countUses(source);
  const repeated = values?.repeats === true ? source.split(/\s/).filter((word) => countUses(word) > 0) : [];
  const bytesPerValue = uses * referenceBytes + Buffer.byteLength(repeated.join(''));
  return { bytesPerValue, uses: Math.max(uses, 1), commandBytes: Buffer.byteLength(source) };
}

function createCutNote(note: (message: string) => void): () => void {
  let isNoted = false;
  return () => {
    if (!isNoted) note('a command gets fewer lines than you have asked for, because it would be too long');
    isNoted = true;
  };
}
