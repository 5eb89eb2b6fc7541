/* Opens the input of `das run`, and prepares a typed command for it. `--dry-run` and the submission share this step, so they cannot differ. */
import type { Readable } from 'node:stream';
import { peek } from '@das/input';
import type { ItemOptions } from '@das/gnu-options';
import type { Context } from '../../context.js';
import { UsageError } from '../../core/parse.js';
import type { Upload } from '../../input/input.js';
import { type Program, isCommand } from '../../input/program.js';
import { type Lists, openScriptLists, readLists } from '../../input/run-line/open-lists.js';
import { type Work, openPipeBlocks, openValues } from '../../input/run-line/open-values.js';
import { describeCommand, placeItems, watchPlaceholders } from '../../input/run-line/place-items.js';
import { isReadOnce, readAllItems, readFieldNames } from '../../input/run-line/read-items.js';
import type { ItemPlan } from '../../plan/items.js';
import { requireCommand } from './open-gnu-output.js';
import { awaitPipe, openLiveInput, openNamedInput, openStandardInput, watchPipe } from './open-input.js';

/** The input that the command line names. */
export interface NamedInput {
  readonly upload?: Upload | undefined;
  readonly lists?: Lists | undefined;
}

/** Opens the files of the flags, and reads the lists. @throws UsageError. */
export async function openNamed(context: Context, items: ItemPlan): Promise<NamedInput> {
  const { lists, itemOptions = {} } = items;
  return {
    upload: await openNamedInput(context, items),
    lists: lists && itemOptions.blocks === undefined ? await readLists(lists, itemOptions, context.io) : undefined,
  };
}

/** The settings of GNU options that also apply to a script with functions, and those that also apply to `--input` and its relatives. */
const listOptions = ['argFiles', 'listSeparator', 'fileSeparator', 'delimiter', 'endLine', 'skipsBlankLines', 'links'];
const commandOptions = ['spellings', 'quotes', 'prelude', 'headerLines'];

const hasOnly = (options: ItemOptions, names: readonly string[]): boolean =>
  Object.keys(options).every((name) => names.includes(name));

/** Returns the program that the cluster gets, and its input. A script with functions gets no piped input here. @throws UsageError. */
export async function openWork(context: Context, items: ItemPlan, program: Program, named: NamedInput): Promise<Work> {
  const { itemOptions = {}, itemUse, range, grid, format, readsOwnFormat } = items;
  if (!isCommand(program)) {
    if (
      named.lists
        ? hasOnly(itemOptions, listOptions) && format?.delimiter === undefined
        : hasOnly(itemOptions, ['headerLines'])
    )
      return { program, upload: named.lists ? await openScriptLists(named.lists, itemOptions) : named.upload };
    return openWork(context, items, requireCommand(program), named);
  }
  const isNamed = (named.upload ?? range ?? grid) !== undefined;
  if (itemUse !== undefined && !isNamed && !readsOwnFormat) return openLines(context, items, program, named);
  if (!hasOnly(itemOptions, itemUse === undefined ? ['headerLines'] : commandOptions))
    throw new UsageError(
      'these options of GNU parallel do not apply to --input, --files, --range, --grid and --format',
      {
        hint: 'give the items after :::, or give their file with -a FILE',
      },
    );
  const upload = isNamed ? named.upload : await openStandardInput(context, items);
  if (itemUse === undefined) return { program, upload };
  if (!isNamed && upload === undefined)
    return openLines(context, items, program, { lists: noteEmptyInput(context, items) });
  return { program: await placeOwnItems(context, items, program, upload), upload };
}

async function openLines(context: Context, items: ItemPlan, program: Program, { lists }: NamedInput): Promise<Work> {
  const { io } = context;
  if (io.env['PARALLEL'])
    context.note('the options in the variable PARALLEL have no effect; write them in the command line');
  if (items.itemOptions?.blocks !== undefined) {
    if (items.follow === true) context.note('with --pipe, the job starts when its input is complete');
    return openPipeBlocks(context, items, program);
  }
  if (lists !== undefined) return openValues(context, items, program, lists);
  const live = openLiveInput(context, items);
  if (live !== undefined) {
    const work = await openValues(context, items, program, io.stdin as Readable);
    return { ...work, upload: { ...live, liveItems: work.upload.parts[0]?.open } };
  }
  const { head, bytes } = await awaitPipe(context, peek(io.stdin as Readable, { bytesMax: 1 }));
  return openValues(
    context,
    items,
    program,
    head.length === 0 ? noteEmptyInput(context, items) : watchPipe(context, items, bytes),
  );
}

function noteEmptyInput({ note }: Context, items: ItemPlan): Lists {
  if (items.itemOptions === undefined)
    note('standard input has no items, so nothing runs; to run the command once, add < /dev/null');
  return { sources: [], name: 'the command line' };
}

/** Prepares a command for items that the cluster reads. Only the first item shows whether a name in braces is a field. */
async function placeOwnItems(
  context: Context,
  items: ItemPlan,
  given: Program,
  upload: Upload | undefined,
): Promise<Program> {
  const { note } = context;
  const source = { ...items, upload, command: describeCommand(given) };
  const fields = await readFieldNames(source);
  // If the names are only assumed to be fields, no item is appended. So the cluster must refuse a name that is none.
  const values = { count: 1, fields: isReadOnce(upload) ? 'required' : 'possible' } as const;
  const program = placeItems(given, { values, fields }, items, note);
  const watch = await watchPlaceholders(program, fields, note);
  // A pipe can be read only once, and integers are harmless.
  if (watch === undefined || isReadOnce(upload) || items.range !== undefined) return program;
  const renderer = (await import('../../core/items/render-item.js')).createItemRenderer(describeCommand(program));
  const named = fields.map((field) => `{${field}}`);
  for await (const item of readAllItems(source))
    watch(named.length === 0 ? renderer.listValues(item) : named.map((text) => renderer.fillText(text, item, 1)));
  return program;
}
