import type { Readable } from 'node:stream';
import { NoClusterError } from '@das/api-client';
import { type NodeView, type Placement, api, formatList, mayRunOn } from '@das/contracts';
import { findGivenUrl } from '@das/cluster-home';
import { formatBytes, formatCount, formatNumber } from '@das/kernel';
import { quoteWord } from '@das/workers/command';
import { type Context, createContext } from '../../context.js';
import { createItemRenderer } from '../../core/items/render-item.js';
import { type Upload, openPipe } from '../../input/input.js';
import { type Program, isCommand, resolveProgram } from '../../input/program.js';
import { withItemFiles } from '../../input/run-line/item-files.js';
import type { Work } from '../../input/run-line/open-values.js';
import { describeCommand } from '../../input/run-line/place-items.js';
import { readAllItems } from '../../input/run-line/read-items.js';
import { needsSandbox } from '../../modes/choose-mode.js';
import { resolveLocalProgram } from '../../modes/local-program.js';
import type { GnuOutput } from '../../output/items/gnu-output.js';
import type { ItemPlan } from '../../plan/items.js';
import { type NamedInput, openWork } from './open-work.js';
import type { RunPlan } from './plan-run.js';

/** Maximum number of names in the line about the nodes. */
const namesMax = 8;
/** Number of items that a terminal shows. */
const shownMax = 10;
/** Number of commands in one write to a pipe. */
const batchLines = 256;

/** `das run --dry-run`: prints what the job would do. A pipe gets all commands, and nothing else. Creates no job, and starts no cluster. */
export async function printDryRun(
  context: Context,
  { words, program: planned, items, mode, machines }: RunPlan,
  named: NamedInput,
  gnuOutput: GnuOutput | undefined,
): Promise<void> {
  const { io } = context;
  const logins = machines.named?.targets.map(({ login }) => login) ?? [];
  if (logins.length > 0) context.note(`the job would also use ${formatList(logins)}`);
  const cluster = await readCluster(context, machines.placement);
  const sandbox = needsSandbox(mode, planned.script) || (mode.sandbox ?? cluster?.sandbox ?? false);
  const found = await (sandbox ? resolveProgram : resolveLocalProgram)(words, planned, io);
  const chosen = (found.isExecutable === true && found.fallback) || found;
  // Only a node can say which functions a file defines.
  if (chosen !== found) context.note(`if ${found.code.filename} defines map, that function gets the items instead`);
  const work = await openWork(context, items, { ...chosen, shown: planned.script }, named);
  const { program, upload: opened } = sandbox ? await withItemFiles({ ...context, options: mode }, work) : work;
  const upload = opened ?? (isCommand(program) ? undefined : await openScriptPipe(context, items));
  const printsAll = isCommand(program) && context.allowsBytes && io.isOutputTerminal !== true;
  const { commands, count } = await listCommands(context, items, { program, upload }, gnuOutput, printsAll).finally(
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
  { io }: Context,
  items: ItemPlan,
  { program, upload }: Work,
  gnuOutput: GnuOutput | undefined,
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
  const range = printsAll ? undefined : items.range;
  const sample = items.sample ?? Infinity;
  const countMax = Math.min(sample, range === undefined ? Infinity : shownMax);
  let count = 0;
  for await (const item of upload?.listBlocks?.() ?? readAllItems({ ...items, upload, command })) {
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
async function readCluster({ io, options }: Context, placement: Placement | undefined) {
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

async function openScriptPipe({ io }: Context, { range, grid, format }: ItemPlan): Promise<Upload | undefined> {
  const readsPipe = io.piped && (range ?? grid) === undefined;
  return readsPipe ? openPipe(io.stdin as Readable, format) : undefined;
}

function describeNodes(nodes: readonly Pick<NodeView, 'name' | 'slots'>[] | undefined): string {
  if (nodes === undefined) return 'no cluster runs; without --dry-run, das run starts one on this machine';
  const names = nodes.slice(0, namesMax).map(({ name, slots }) => `${name} (${formatCount(slots, 'slot')})`);
  const more = nodes.length > namesMax ? `, and ${formatNumber(nodes.length - namesMax)} more` : '';
  return `${names.join(', ') || 'none is available'}${more}`;
}

function describeSent(program: Program, upload: Upload | undefined, isSandbox: boolean): string {
  const { bundle, bytes } = program.code;
  const code = bundle ? formatCount(bundle.paths.length, 'file') : formatBytes(bytes?.length ?? 0);
  const what = `the ${isCommand(program) ? 'command' : 'script'} (${code})`;
  if (!isSandbox) return `${what} and the items; other machines fetch the files that the items open`;
  return `${what} and ${upload?.list ? formatCount(upload.list.files.length, 'input file') : 'the items'}; the sandbox has no other files`;
}
