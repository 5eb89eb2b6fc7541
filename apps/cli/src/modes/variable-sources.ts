/* Connects the decision on variables to the homes of this machine, and to a terminal. */
import { spawnSync } from 'node:child_process';
import { closeSync, readFileSync, readlinkSync } from 'node:fs';
import type { ClusterClient } from '@das/api-client';
import type { NodeChoice } from '@das/contracts';
import { type Clock, parseProcessStat, tryOr } from '@das/kernel';
import type { WorkspaceManifest } from '@das/local-workspaces';
import { getUserFolder } from '@das/platform/basics';
import {
  type Machines,
  variableAnswerWaitMs,
  variablePrompt,
  decideVariables,
  findMachines,
} from '@das/workspace-client';
import { CliClient, findSupervisedHome, hasHosts } from '../client/cli-client.js';
import { isTrusted, listOwnNodes } from '../client/own-cluster.js';
import type { Context } from '../context.js';
import { askOnTerminal, openTerminal, runPromptExclusively } from '../input/ask-terminal.js';
import { discardKeys, findForegroundSession, printLegibly } from '../input/foreground-terminal.js';
import type { ProcessIo } from '../process-io.js';
import { takeLock } from './serving/served-job.js';

const loopbackUrl = /^\w+:\/\/(localhost|127\.[\d.]+|\[::1\])(:|\/|$)/;

/** Returns the machines that could run a job. Those of an untrusted cluster get nothing anyway. @throws HomeAccessError. */
export async function readMachines(
  caller: Pick<Context, 'io' | 'options'>,
  client: ClusterClient,
  cluster: string,
  choice: NodeChoice,
): Promise<Machines> {
  if (!(client instanceof CliClient) || !(await isTrusted(caller, client, cluster)))
    return { hasOthers: false, hasOwnSlot: true };
  const home = findSupervisedHome(client);
  const hosts =
    home !== undefined && hasHosts(home) ? (await (await import('@das/ssh')).readHostRecords(home)).hosts : [];
  return findMachines(client, choice, {
    ownNodes: await listOwnNodes(client.endpoint, caller.options, caller.io),
    savedHosts: hosts.flatMap(({ name, saved }) => (saved === undefined ? [] : name)),
    isLoopback: client.endpoint.urls.every((url) => loopbackUrl.test(url)),
  });
}

/** A terminal whose keys no other process reads, and the ID of its session. */
interface Terminal {
  readonly path: string;
  readonly session: string;
}

/** Asks on the terminal of this command. Returns undefined if it has none. */
const askCommandUser = (io: ProcessIo, clock: Clock, question: string, signal: AbortSignal) =>
  runPromptExclusively(io, () => {
    const session = findForegroundSession(io);
    return ask(session === undefined ? undefined : { path: '/dev/tty', session }, clock, question, signal);
  });

/** Asks on the terminal of a program, which waits for this process. Returns undefined if it has none. */
export const askProgramUser = (pid: number | undefined, clock: Clock, question: string, signal: AbortSignal) =>
  ask(pid === undefined ? undefined : tryOr(() => findProgramTerminal(pid), undefined), clock, question, signal);

function findProgramTerminal(pid: number): Terminal | undefined {
  const [path = '', output = '', errors] = [0, 1, 2].map((stream) => readlinkSync(`/proc/${pid}/fd/${stream}`));
  const { group, session, foregroundGroup } = parseProcessStat(readFileSync(`/proc/${pid}/stat`, 'latin1'));
  const isFree = errors === path && !/^(pipe|socket):/.test(output) && group === foregroundGroup;
  return /^\/dev\/(pts\/|tty)\d+$/.test(path) && isFree && readsLines(path) ? { path, session } : undefined;
}

/** A program that reads single keys, such as the REPL of Node.js, would compete for the answer. Node.js lacks tcgetattr. */
function readsLines(path: string): boolean {
  const descriptor = openTerminal(path);
  if (descriptor === undefined) return false;
  const { stdout } = spawnSync('stty', ['-a'], { stdio: [descriptor, 'pipe', 'ignore'], encoding: 'utf8' });
  closeSync(descriptor);
  return /\sicanon\s/.test(stdout);
}

async function ask(terminal: Terminal | undefined, clock: Clock, question: string, signal: AbortSignal) {
  // Under `make -j`, another command could otherwise get the answer to this question.
  const unlock = terminal && (await takeLock(`das-question-${terminal.session}`));
  if (terminal === undefined || unlock === undefined) return undefined;
  const silence = new AbortController();
  const cancel = clock.callAfter(variableAnswerWaitMs, () => silence.abort());
  try {
    const discarded = discardKeys(terminal.path)
      ? 'Your earlier input was discarded. Your shell will not get it.\n'
      : '';
    printLegibly(discarded + question, terminal.path);
    return await askOnTerminal(variablePrompt, true, AbortSignal.any([signal, silence.signal]), terminal.path);
  } finally {
    cancel();
    unlock();
  }
}

/** Returns the manifest of a command with the decisions on its variables. @throws like {@link decideVariables}. */
export async function decideCommandVariables(
  manifest: WorkspaceManifest,
  caller: Pick<Context, 'io' | 'options'> & { readonly client: ClusterClient; readonly signal: AbortSignal },
  given: NodeChoice,
  earlier: NodeChoice = {},
): Promise<{ readonly manifest: WorkspaceManifest; readonly note: string | undefined }> {
  const { io, options, client, signal } = caller;
  const choice = { hosts: given.hosts ?? earlier.hosts, placement: given.placement ?? earlier.placement };
  const { grants, note } = await decideVariables(manifest, {
    home: getUserFolder(io.env),
    isProgram: false,
    findMachines: () => readMachines(caller, client, manifest.cluster, choice),
    ask: async (question) => (options.json === true ? undefined : askCommandUser(io, client.clock, question, signal)),
  });
  signal.throwIfAborted();
  return { manifest: { ...manifest, grants }, note };
}
