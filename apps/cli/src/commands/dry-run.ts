import type { Readable } from 'node:stream';
import { NoClusterError } from '@das/client';
import { type CommandSpec, type NodeView, api, isPermitted, toLabelledNode } from '@das/contracts';
import { formatBytes } from '@das/kernel';
import { type Context, createContext } from '../context.js';
import { previewCommand } from '../core/command-line/preview.js';
import { formatCount, formatNumber } from '../core/format.js';
import { parsePlacement } from '../core/placement.js';
import { previewItems } from '../input/command/read-items.js';
import { type LineOptions, withItems } from '../input/command/run-line.js';
import { type Upload, openLists, openPipe, parseFormat } from '../input/input.js';
import { type Program, isCommand, resolveProgram } from '../input/program.js';
import { needsSandbox } from '../modes/choose-mode.js';
import { resolveLocalProgram } from '../modes/local-program.js';
import type { ModeOptions } from '../modes/mode.js';
import type { InputOptions } from './submit-run.js';

type DryContext = Context<InputOptions & ModeOptions & LineOptions>;

/** Maximum number of names in the line about the nodes. */
const namesMax = 8;

/** `das run --dry-run`: prints what the job would do. Creates no job, and starts no cluster. */
export async function printDryRun(
  context: DryContext,
  words: readonly string[],
  named: Upload | undefined,
  sample = Infinity,
): Promise<void> {
  const { options, io } = context;
  const cluster = await readCluster(context);
  const sandbox = needsSandbox(context, options.script) || (options.sandbox ?? cluster?.sandbox ?? false);
  const found = withItems(await (sandbox ? resolveProgram : resolveLocalProgram)(words, options, io), options.itemUse);
  const program = (found.isExecutable === true && found.fallback) || found;
  // Only a node can say which functions a file defines.
  if (program !== found) context.note(`if ${found.code.filename} defines map, that function gets the items instead`);
  const command = getCommand(program);
  const upload = named ?? (await openOtherInput(context, program));
  const source = { ...options, upload, command: command && [command].flat().join(' ') };
  const { first, count } = await previewItems(source, sample).finally(upload?.close);
  const commands = first.map((item, at) =>
    command === undefined ? `${program.code.filename}: map(${item})` : previewCommand(command, item, at + 1),
  );
  const nodes = cluster?.nodes.map(({ name, slots }) => ({ name, slots }));
  const sent = describeSent(program, upload, sandbox);
  const summary = [
    `${formatCount(count, 'item')}${count > first.length ? `; these are the first ${first.length}` : ''}`,
    `nodes: ${describeNodes(nodes)}`,
    `sent: ${sent}`,
  ];
  const text = [...commands, ...summary.map((line) => `# ${line}`)].join('\n');
  await context.print({ commands, items: count, nodes, sandbox, sent }, text);
}

/** Returns the nodes that match the job, and the default mode. Returns undefined if the job would start a cluster. */
async function readCluster({ io, options }: DryContext) {
  const placement = parsePlacement(options);
  const mayWork = ({ name, id, labels, state, drained, slots }: NodeView): boolean =>
    state === 'alive' && drained !== true && slots > 0 && isPermitted(placement, toLabelledNode(name, id, labels));
  try {
    // The context of the command would start a cluster.
    const client = await createContext(io, options).createClient();
    const [{ nodes }, { sandbox }] = await Promise.all([
      client.call(api.listNodes, {}),
      client.call(api.getJobDefaults, {}),
    ]);
    return { nodes: nodes.filter(mayWork), sandbox };
  } catch (thrown) {
    if (thrown instanceof NoClusterError && !(options.url ?? io.env['DAS_URL'])) return undefined;
    throw thrown;
  }
}

async function openOtherInput({ options, io }: DryContext, program: Program): Promise<Upload | undefined> {
  if (options.lists !== undefined) return openLists(options.lists, isCommand(program));
  const readsPipe = io.piped && (options.range ?? options.grid) === undefined;
  return readsPipe ? openPipe(io.stdin as Readable, parseFormat(options)) : undefined;
}

/** Returns shell text, or a program with its arguments. Returns undefined for a script with functions. */
function getCommand({ spec, code }: Program): string | readonly string[] | undefined {
  const { run, words = [] } = (spec['command'] ?? {}) as Partial<CommandSpec>;
  if (run === 'shell') return new TextDecoder().decode(code.bytes);
  return run && (run === 'file' ? [code.filename, ...words] : words);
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
