import type { Readable } from 'node:stream';
import { NoClusterError } from '@das/api-client';
import { type NodeView, api, mayRunOn } from '@das/contracts';
import { findGivenUrl } from '@das/home';
import { formatBytes } from '@das/kernel';
import { quoteWord } from '@das/workers/command';
import { type Context, createContext } from '../../context.js';
import { formatCount, formatNumber } from '../../core/format.js';
import { createItemRenderer } from '../../core/items/render-item.js';
import { parsePlacement } from '../../core/options.js';
import { parseRange } from '../../core/parse.js';
import { type Upload, openPipe, parseFormat } from '../../input/input.js';
import { type Program, isCommand, resolveProgram } from '../../input/program.js';
import { withItemFiles } from '../../input/run-line/item-files.js';
import type { Work } from '../../input/run-line/open-values.js';
import { describeCommand } from '../../input/run-line/place-items.js';
import { readAllItems } from '../../input/run-line/read-items.js';
import { needsSandbox } from '../../modes/choose-mode.js';
import { resolveLocalProgram } from '../../modes/local-program.js';
import type { ModeOptions } from '../../modes/mode.js';
import type { GnuOutput } from '../../output/items/gnu-output.js';
import type { InputOptions } from './open-input.js';
import { type NamedInput, openWork } from './open-work.js';

type DryContext = Context<InputOptions & ModeOptions> & { readonly gnuOutput?: GnuOutput | undefined };

/** Maximum number of names in the line about the nodes. */
const namesMax = 8;
/** Number of items that a terminal shows. */
const shownMax = 10;
/** Number of commands in one write to a pipe. */
const batchLines = 256;

/** `das run --dry-run`: prints what the job would do. A pipe gets all commands, and nothing else. Creates no job, and starts no cluster. */
export async function printDryRun(
  context: DryContext,
  words: readonly string[],
  named: NamedInput,
  sample = Infinity,
): Promise<void> {
  const { options, io } = context;
  const cluster = await readCluster(context);
  const sandbox = needsSandbox(context, options.script) || (options.sandbox ?? cluster?.sandbox ?? false);
  const found = await (sandbox ? resolveProgram : resolveLocalProgram)(words, options, io);
  const chosen = (found.isExecutable === true && found.fallback) || found;
  // Only a node can say which functions a file defines.
  if (chosen !== found) context.note(`if ${found.code.filename} defines map, that function gets the items instead`);
  const work = await openWork(context, { ...chosen, shown: options.script }, named);
  const { program, upload: opened } = sandbox ? await withItemFiles(context, work) : work;
  const upload = opened ?? (isCommand(program) ? undefined : await openScriptPipe(context));
  const printsAll = isCommand(program) && context.allowsBytes && io.isOutputTerminal !== true;
  const { commands, count } = await listCommands(context, { program, upload }, sample, printsAll).finally(
    upload?.close,
  );
  const nodes = cluster?.nodes.map(({ name, slots }) => ({ name, slots }));
  const sent = describeSent(program, upload, sandbox);
  const summary = [
    `${formatCount(count, 'item')}${count > commands.length && !printsAll ? `; these are the first ${commands.length}` : ''}`,
    `nodes: ${describeNodes(nodes)}`,
    `sent: ${sent}`,
  ].map((line) => `# ${line}`);
  if (printsAll) return context.say(summary.join('\n'));
  await context.print({ commands, items: count, nodes, sandbox, sent }, [...commands, ...summary].join('\n'));
}

/** Returns the first commands and the number of items. With `printsAll`, prints all commands instead of returning any. */
async function listCommands(
  { options, io, gnuOutput }: DryContext,
  { program, upload }: Work,
  sample: number,
  printsAll: boolean,
) {
  const command = isCommand(program) ? describeCommand(program) : undefined;
  if (command !== undefined) gnuOutput?.prepare(command, false);
  const format = createFormat(program, upload, gnuOutput);
  const commands: string[] = [];
  const flush = () =>
    io.out(
      commands
        .splice(0)
        .map((line) => `${line}\n`)
        .join(''),
    );
  // A range can be too long to count its items.
  const range = options.range === undefined || printsAll ? undefined : parseRange(options.range);
  const countMax = Math.min(sample, range === undefined ? Infinity : shownMax);
  let count = 0;
  for await (const item of upload?.listBlocks?.() ?? readAllItems({ ...options, upload, command })) {
    count += 1;
    const line = printsAll || commands.length < shownMax ? format(item, count) : undefined;
    if (line !== undefined) commands.push(line);
    if (printsAll && commands.length === batchLines) await flush();
    if (count >= countMax) break;
  }
  if (printsAll) await flush();
  return { commands, count: range === undefined ? count : Math.min(range[1] - range[0], sample) };
}

/** Returns the function that writes what runs for an item. `number` counts from 1. */
function createFormat(
  program: Program,
  upload: Upload | undefined,
  gnuOutput?: GnuOutput,
): (item: string, number: number) => string | undefined {
  if (!isCommand(program)) return (item) => `${program.code.filename}: map(${item})`;
  const command = describeCommand(program);
  const inputFiles = upload?.list !== undefined;
  const renderer = createItemRenderer({ ...command, inputFiles });
  const format = (item: string, number: number): string => {
    const text = renderer.formatCommand(item, number);
    if (command.values?.blocks !== undefined || renderer.hasPlaceholder(item)) return text;
    const source = `${inputFiles ? 'cat --' : "printf '%s\\n'"} ${quoteWord(renderer.listValues(item).join(' '))}`;
    return `${source} | ${/[;&|\n]/.test(text) ? `(${text})` : text}`;
  };
  return (given, number) => {
    const item = inputFiles ? `{"path":${given}}` : given;
    return gnuOutput ? gnuOutput.preview(format(item, number), item, number - 1, inputFiles) : format(item, number);
  };
}

/** Returns the nodes that match the job, and the default mode. Returns undefined if the job would start a cluster. */
async function readCluster({ io, options }: DryContext) {
  const placement = parsePlacement(options);
  const mayWork = (node: NodeView): boolean =>
    node.state === 'alive' && node.drained !== true && node.slots > 0 && mayRunOn({ placement }, node);
  try {
    // The context of the command would start a cluster.
    const client = await createContext(io, options).createClient();
    const [{ nodes }, { sandbox }] = await Promise.all([
      client.call(api.listNodes, {}),
      client.call(api.getJobDefaults, {}),
    ]);
    return { nodes: nodes.filter(mayWork), sandbox };
  } catch (thrown) {
    if (thrown instanceof NoClusterError && findGivenUrl(options, io.env) === undefined) return undefined;
    throw thrown;
  }
}

async function openScriptPipe({ options, io }: DryContext): Promise<Upload | undefined> {
  const readsPipe = io.piped && (options.range ?? options.grid) === undefined;
  return readsPipe ? openPipe(io.stdin as Readable, parseFormat(options)) : undefined;
}

function describeNodes(nodes: readonly Pick<NodeView, 'name' | 'slots'>[] | undefined): string {
  if (nodes === undefined) return 'no cluster runs; without --dry-run, das run starts one on this machine';
  const names = nodes.slice(0, namesMax).map(({ name, slots }) => `${name} (${formatCount(slots, 'slot')})`);
  const more = nodes.length > namesMax ? `, and ${formatNumber(nodes.length - namesMax)} more` : '';
  return `${names.join(', ') || 'none is available'}${more}`;
}

function describeSent(program: Program, upload: Upload | undefined, isSandbox: boolean): string {
  const { bundle, bytes } = program.code;
  const code = bundle ? formatCount(bundle.files.length, 'file') : formatBytes(bytes?.length ?? 0);
  const what = `the ${isCommand(program) ? 'command' : 'script'} (${code})`;
  if (!isSandbox) return `${what} and the items; other machines fetch the files that the items open`;
  return `${what} and ${upload?.list ? formatCount(upload.list.files.length, 'input file') : 'the items'}; the sandbox has no other files`;
}
