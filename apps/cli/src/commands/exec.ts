import { constants } from 'node:os';
import type { Readable } from 'node:stream';
import type { ClusterClient } from '@das/api-client';
import { type JobView, type Placement, api, isWithheld, listSkipped, mayRunOn, toHttpRequest } from '@das/contracts';
import pMap from 'p-map';
import { sendStream } from '../client/upload-object.js';
import { withWaitNotes } from '../client/wait-notes.js';
import { type Context, type GlobalOptions, withOneClient, withPrefix } from '../context.js';
import { type PlacementOptions, execFields, parseJobOptions } from '../core/options.js';
import { UsageError } from '../core/parse.js';
import { ExitError, exitCodes, formatErrorAsText, toErrorText } from '../errors.js';
import { sendLargeFiles } from '../input/send-code.js';
import { resolveFolders } from '../input/node-paths.js';
import { createBareOrigin } from '../input/origin.js';
import type { Program } from '../input/program.js';
import { type VariableOptions, readVariables } from '../input/variables.js';
import { chooseMode } from '../modes/choose-mode.js';
import type { JobMode } from '../modes/mode.js';
import { checkLateChanges } from '../modes/late-changes.js';
import { printCauses } from '../output/node-statistics.js';
import { type WriteStream, copyCommandOutput, prefixLines } from '../output/command-output.js';
import { formatOutcome } from '../output/job.js';
import { type ModePlan, planMode } from '../plan/mode.js';
import { OutputClosedError } from '../process-io.js';
import { RunInterrupt } from './run-interrupt.js';

export interface ExecOptions extends GlobalOptions, PlacementOptions, VariableOptions, ModePlan {
  readonly stdin?: boolean;
}

const ownFields = [{ path: 'command.graceMs', flag: '--grace', unit: 'duration' }] as const;

/** Maximum number of commands that `--each` runs at the same time. */
const atOnceMax = 64;

/**
 * `das exec -- PROGRAM ARGUMENT…`: runs a command once. Exits with the exit code of the command, or with 125 if the command could not run
 * or was lost.
 */
export async function exec(base: Context<ExecOptions>, _: string, words: readonly string[]): Promise<void> {
  const context = withOneClient(base);
  try {
    const given = createSpec(context, words);
    const env = await readVariables(context.options, context.io);
    const client = await context.createClient();
    const mode = await chooseMode(context, planMode(context.options));
    const { code: files } = await mode.resolveProgram(words, { command: true, include: context.options.include });
    // With --each, the submissions would otherwise upload the same files at the same time.
    if (files.bundle !== undefined) await sendLargeFiles(client, files.bundle);
    const command = { ...given.command, ...(await sendStdin(context, client)) };
    const program = { code: files, spec: { code: { language: 'command' }, command } };
    const spec = { ...given, env, mode, program };
    const code =
      context.options.each === true ? await execOnEach(context, client, spec) : await execOn(context, client, spec);
    if (code !== 0) throw new ExitError(code);
  } catch (thrown) {
    if (thrown instanceof ExitError || thrown instanceof OutputClosedError) throw thrown;
    context.reportError(thrown, ownFields);
    throw new ExitError(exitCodes.notRun);
  }
}

interface ExecSpec {
  readonly mode: JobMode;
  readonly program: Program;
  readonly placement?: Placement | undefined;
}

function createSpec({ options, io }: Context<ExecOptions>, words: readonly string[]) {
  if (words.length === 0)
    throw new UsageError('no command specified', { field: 'PROGRAM', expected: 'das exec -- PROGRAM ARGUMENT…' });
  const given = parseJobOptions(options, [...execFields, ...ownFields]);
  return {
    ...given,
    ...resolveFolders(options, io),
    origin: createBareOrigin(io),
    command: { run: 'words', words, once: true, ...(given['command'] as object | undefined) },
  };
}

/**
 * With `--stdin`, stores standard input in the cluster and returns its digest. The submitted command refers to the input by this digest.
 */
async function sendStdin({ options, io }: Context<ExecOptions>, client: ClusterClient): Promise<{ stdin?: string }> {
  if (options.stdin !== true) return {};
  // Selects a node that responds, because standard input can be sent only once.
  await client.open(api.isLive, {});
  const headers = { 'content-type': 'application/octet-stream' };
  const upload = toHttpRequest(api.storeObject.http, {}, true);
  const text = await sendStream(client, upload, { headers }, io.stdin as Readable);
  return { stdin: (JSON.parse(text) as { sha256: string }).sha256 };
}

/** Runs the command on each available node that fits the placement. Returns the highest exit code; a named node that is skipped counts as 125. */
async function execOnEach(context: Context<ExecOptions>, client: ClusterClient, spec: ExecSpec): Promise<number> {
  const { nodes: all } = await client.call(api.listNodes, {});
  // Each command names its node, which would lift a reservation.
  const withheld = all.filter(({ name, isReserved, isUnlisted }) =>
    isWithheld(spec, { name, isReserved: isReserved ?? isUnlisted }),
  );
  for (const { name, isReserved } of withheld)
    context.note(`skipped: ${name} ${isReserved ? 'is' : 'is possibly'} reserved; name it with --node`);
  const nodes = all.filter((node) => !withheld.includes(node));
  const names = nodes.filter((node) => node.state === 'alive' && mayRunOn(spec, node)).map(({ name }) => name);
  const skipped = listSkipped(spec.placement, nodes);
  for (const { message } of skipped) context.note(message);
  if (names.length === 0) throw createNoNodeError(context.options);
  const codes = await pMap(names, (name) => execOnNode(context, client, spec, name), { concurrency: atOnceMax });
  if (skipped.some(({ isNamed }) => isNamed)) codes.push(exitCodes.notRun);
  return Math.max(...codes);
}

function createNoNodeError({ node, label }: PlacementOptions): UsageError {
  const given = Object.entries({ '--node': node, '--label': label }).filter(([, value]) => value !== undefined);
  const options = given.map(([option]) => option).join(' and ');
  const message = options === '' ? 'no node is available' : `no available node matches ${options}`;
  return new UsageError(message, { hint: 'das nodes lists the nodes with their states and labels' });
}

/**
 * Runs the command on one of the nodes that `--each` selected. Prints errors instead of throwing them, so that the other nodes continue.
 */
async function execOnNode(
  context: Context<ExecOptions>,
  client: ClusterClient,
  spec: ExecSpec,
  node: string,
): Promise<number> {
  const prefix = `${node}: `;
  const lines = prefixLines(prefix, context.io.write);
  const prefixed = withPrefix({ ...context, io: { ...context.io, write: lines.write } }, () => prefix);
  const print: Context['print'] = (value, text) => context.print(value, `${prefix}${text}`);
  const note = (message: string): void => context.note(`${prefix}${message}`);
  try {
    const code = await execOn({ ...prefixed, print, note }, client, {
      ...spec,
      placement: { name: [node] },
    });
    // The exit code of `das exec` does not show on which nodes the command failed. So this note names the node.
    if (code !== 0) note(`exit code ${code}`);
    return code;
  } catch (thrown) {
    if (thrown instanceof ExitError) return thrown.exitCode;
    if (thrown instanceof OutputClosedError) throw thrown;
    prefixed.report({ node, error: toErrorText(thrown) }, ...formatErrorAsText(thrown));
    return exitCodes.notRun;
  } finally {
    await lines.end();
  }
}

/** Runs the command in the cluster, and writes its output to the output of `das`. Returns its exit code. Ctrl-C stops the command. */
async function execOn(context: Context<ExecOptions>, client: ClusterClient, given: ExecSpec): Promise<number> {
  const { io, options, note } = context;
  const { mode, program, ...spec } = given;
  const interrupt = new RunInterrupt({ client, clock: context.clock, say: context.say });
  const removeListener = io.onInterrupt(() => interrupt.press());
  let job: JobView | undefined;
  try {
    await checkLateChanges(context);
    const submitting = mode.submit(client, { spec, program, input: undefined }, interrupt);
    job = await withWaitNotes({ client, note }, interrupt.waitFor(submitting));
    interrupt.onAccepted(job.id);
    for (const text of job.notes ?? []) note(text);
    if (options.detach === true) {
      await context.print(job, job.id);
      return exitCodes.succeeded;
    }
    void client.learn(interrupt.signal);
    const write = stopIfClosed(context, client, job.id);
    const copying = copyCommandOutput(client, job.id, { follow: true, signal: interrupt.signal }, write);
    await withWaitNotes({ client, job, note, interrupted: interrupt.pressed }, interrupt.waitFor(copying));
    job = await interrupt.waitFor(client.call(api.getJob, { job: job.id }));
    return reportEnd(context, job);
  } catch (thrown) {
    throw interrupt.explain(thrown);
  } finally {
    removeListener();
    interrupt.close();
    if (job !== undefined) await mode.leave(job);
  }
}

/** If the reader of the output has closed the pipe (`| head`), stops the command, as SIGPIPE would stop a local command. */
const stopIfClosed =
  ({ io, warn }: Context, client: ClusterClient, job: string): WriteStream =>
  (stream, bytes) =>
    io.write(stream, bytes).catch(async (thrown: unknown) => {
      await client
        .call(api.cancelJob, { job })
        .catch(() => warn(`the command may still run; to stop it, run: das cancel ${job}`));
      throw thrown;
    });

/** Returns the exit code of the command. If the command did not run, was lost or reached a limit, prints the reason. */
function reportEnd(context: Context, job: JobView): number {
  const { droppedBytes } = job.command ?? {};
  if (droppedBytes !== undefined)
    context.note(`${droppedBytes} bytes of output were dropped; raise --limit step-output`);
  // A remote attempt can be refused after its command has exited with 0. The files of the command have not arrived then.
  const isLost = job.failure?.code === 'COMMAND_LOST' || job.failure?.code === 'WORKSPACE_UNAVAILABLE';
  const code = isLost ? exitCodes.notRun : getExitCode(job);
  // If the failure has no hint, the command itself failed. Its output normally contains the reason, so nothing more is printed. If the
  // failure has a hint, the command reached a limit, and the failure is printed.
  const isExplained = job.failure?.code === 'COMMAND_FAILED' && job.failure.hint === undefined;
  if (code === undefined || (job.failure !== undefined && !isExplained)) context.report(job, ...formatOutcome(job));
  printCauses(context, job);
  return code ?? (job.state === 'cancelled' ? exitCodes.cancelled : exitCodes.notRun);
}

/** Returns the exit code as a shell reports it. Undefined if the command did not run. */
function getExitCode({ command }: JobView): number | undefined {
  const signal = constants.signals[command?.signal as NodeJS.Signals] as number | undefined;
  return command?.exitCode ?? (signal === undefined ? undefined : 128 + signal);
}
