/* Opens the input of `das run`, and prepares a typed command for it. `--dry-run` and the submission share this step, so they cannot differ. */
import type { Readable } from 'node:stream';
import { peek } from '@das/input';
import type { Context } from '../../context.js';
import type { ItemOptions } from '../../core/gnu-options/item-options.js';
import { UsageError } from '../../core/parse.js';
import type { Upload } from '../../input/input.js';
import { type Program, isCommand } from '../../input/program.js';
import { type Lists, openScriptLists } from '../../input/run-line/open-lists.js';
import { type Work, openPipeBlocks, openValues } from '../../input/run-line/open-values.js';
import { describeCommand, placeItems, watchPlaceholders } from '../../input/run-line/place-items.js';
import { isReadOnce, readAllItems, readFieldNames } from '../../input/run-line/read-items.js';
import { requireCommand } from './open-gnu-output.js';
import { type InputOptions, awaitPipe, openLiveInput, openStandardInput, watchPipe } from './open-input.js';

type InputContext = Context<InputOptions>;

/** The input that the command line names. */
export interface NamedInput {
  readonly upload?: Upload | undefined;
  readonly lists?: Lists | undefined;
}

/** The settings of GNU options that also apply to a script with functions, and those that also apply to `--input` and its relatives. */
const listOptions = ['argFiles', 'listSeparator', 'fileSeparator', 'delimiter', 'endLine', 'skipsBlankLines', 'links'];
const commandOptions = ['spellings', 'quotes', 'prelude', 'headerLines'];

const hasOnly = (options: ItemOptions, names: readonly string[]): boolean =>
  Object.keys(options).every((name) => names.includes(name));

/** Returns the program that the cluster gets, and its input. A script with functions gets no piped input here. @throws UsageError. */
export async function openWork(context: InputContext, program: Program, named: NamedInput): Promise<Work> {
  const { itemOptions = {}, itemUse, range, grid, colsep } = context.options;
  if (!isCommand(program)) {
    if (named.lists ? hasOnly(itemOptions, listOptions) && colsep === undefined : hasOnly(itemOptions, ['headerLines']))
      return { program, upload: named.lists ? await openScriptLists(named.lists, itemOptions) : named.upload };
    return openWork(context, requireCommand(program), named);
  }
  const isNamed = (named.upload ?? range ?? grid) !== undefined;
  if (itemUse !== undefined && !isNamed && !readsOwnFormat(context.options)) return openLines(context, program, named);
  if (!hasOnly(itemOptions, itemUse === undefined ? ['headerLines'] : commandOptions))
    throw new UsageError(
      'these options of GNU parallel do not apply to --input, --files, --range, --grid and --format',
      {
        hint: 'give the items after :::, or give their file with -a FILE',
      },
    );
  const upload = isNamed ? named.upload : await openStandardInput(context);
  if (itemUse === undefined) return { program, upload };
  if (!isNamed && upload === undefined) return openLines(context, program, { lists: noteEmptyInput(context) });
  return { program: await placeOwnItems(context, program, upload), upload };
}

/** Returns whether the person has asked for the formats of `--input`, which the cluster reads. */
function readsOwnFormat({ format, header, itemOptions, itemUse, itemFormat, lists }: InputOptions): boolean {
  const isOurs = format !== undefined || (header !== undefined && itemOptions?.headerLines === undefined);
  return lists === undefined && (isOurs || itemFormat === 'json' || (itemUse?.stdinFlag !== undefined && !itemOptions));
}

async function openLines(context: InputContext, program: Program, { lists }: NamedInput): Promise<Work> {
  const { options, io } = context;
  if (io.env['PARALLEL'])
    context.note('the options in the variable PARALLEL have no effect; write them in the command line');
  if (options.itemOptions?.blocks !== undefined) {
    if (options.follow === true) context.note('with --pipe, the job starts when its input is complete');
    return openPipeBlocks(context, program);
  }
  if (lists !== undefined) return openValues(context, program, lists);
  const live = openLiveInput(context);
  if (live !== undefined) {
    const work = await openValues(context, program, io.stdin as Readable);
    return { ...work, upload: { ...live, liveItems: work.upload.parts[0]?.open } };
  }
  const { head, bytes } = await awaitPipe(context, peek(io.stdin as Readable, { bytesMax: 1 }));
  return openValues(context, program, head.length === 0 ? noteEmptyInput(context) : watchPipe(context, bytes));
}

function noteEmptyInput({ note, options }: InputContext): Lists {
  if (options.itemOptions === undefined)
    note('standard input has no items, so nothing runs; to run the command once, add < /dev/null');
  return { sources: [], name: 'the command line' };
}

/** Prepares a command for items that the cluster reads. Only the first item shows whether a name in braces is a field. */
async function placeOwnItems(context: InputContext, given: Program, upload: Upload | undefined): Promise<Program> {
  const { options, note } = context;
  const source = { ...options, upload, command: describeCommand(given) };
  const fields = await readFieldNames(source);
  // If the names are only assumed to be fields, no item is appended. So the cluster must refuse a name that is none.
  const values = { count: 1, fields: isReadOnce(upload) ? 'required' : 'possible' } as const;
  const program = placeItems(given, { values, fields }, options, note);
  const watch = await watchPlaceholders(program, fields, note);
  // A pipe can be read only once, and integers are harmless.
  if (watch === undefined || isReadOnce(upload) || options.range !== undefined) return program;
  const renderer = (await import('../../core/items/render-item.js')).createItemRenderer(describeCommand(program));
  const named = fields.map((field) => `{${field}}`);
  for await (const item of readAllItems(source))
    watch(named.length === 0 ? renderer.listValues(item) : named.map((text) => renderer.fillText(text, item, 1)));
  return program;
}
