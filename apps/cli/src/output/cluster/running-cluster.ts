import { join } from 'node:path';
import { api, limits } from '@das/contracts';
import { readState, resolveEndpoint } from '@das/cluster-home';
import { getErrorMessage } from '@das/kernel';
import { isPortFree, readServerRecord } from '@das/embedded-servers';
import { CliClient } from '../../client/cli-client.js';
import type { Context, GlobalOptions } from '../../context.js';
import { trustLines } from './access-lines.js';
import {
  type NetworkSettings,
  findOutsideUrl,
  formatJoinCommand,
  formatServerCommand,
  isReachable,
} from './command-lines.js';
import { checkNatsServers } from './nats-advisory.js';
import { noteOmittedServices, warnOfNoexec, warnOfSandboxes } from './start-warnings.js';

type StartOptions = GlobalOptions & Omit<NetworkSettings, 'settings'> & { readonly supervised?: boolean };

/** The facts about a running cluster that `das up` and `das join` print. */
export interface RunningCluster {
  readonly home: string;
  /** Omitted on a machine that has joined, because it has no token. */
  readonly tokenFile?: string | undefined;
  readonly nodes: readonly { readonly name: string; readonly rest?: string | undefined }[];
}

/** Prints the addresses and files of a cluster, after the warnings about its sandboxes. */
export async function printCluster(
  context: Context<StartOptions>,
  running: RunningCluster,
  last: string,
): Promise<void> {
  const { home, tokenFile, nodes } = running;
  const isJoined = tokenFile === undefined;
  const state = await readState(home);
  const isComplete = !state?.omittedServices?.length;
  await warnOfSandboxes(context, home, nodes, !isJoined && isComplete);
  await warnOfNoexec(context, home);
  if (!isJoined && isReachable(context.options)) await warnOfOldNats(context, state?.nats?.url ?? '');
  noteOmittedServices(context, home, state);
  const { command, text } = isJoined ? {} : await inviteMachines(context, home, isComplete);
  const servers = isJoined || !isComplete ? [] : await inviteServers(context, home);
  const lines = [
    ...nodes.map(({ name, rest }) => `${name}  ${rest ?? 'worker'}`),
    ...(isJoined ? [] : [`token   ${tokenFile}`]),
    `logs    ${join(home, 'log')}`,
    isJoined
      ? 'jobs    to submit jobs on this machine, run `das login`; `das token create USER` on the first machine prints the command'
      : `page    open the address of any node, or run \`das open\` to sign in without the token\njoin    ${text}`,
    ...(command === undefined ? [] : [`trust   ${trustLines.join('\n        ')}`]),
    ...servers.map((line) => `server  ${line}`),
    ...(servers.length > 0
      ? ['        (run each line on one further machine within an hour; it gives away all secrets)']
      : []),
    last,
  ];
  const value = {
    ...running,
    join: command,
    ...(servers.length > 0 && { servers }),
    nodes: nodes.map(({ name, rest }) => ({ name, rest })),
  };
  await context.print(value, lines.join('\n'));
}

/** The nats-server of the system takes precedence over the one that `das` downloads, and can be much older. */
async function warnOfOldNats({ clock, warn }: Context, urls: string): Promise<void> {
  for (const { message } of await checkNatsServers(urls, clock, true)) warn(message);
}

const openHome = async ({ io, clock }: Context, home: string): Promise<CliClient> =>
  new CliClient(await resolveEndpoint({ home }, { cwd: io.cwd, env: {} }), clock);

/** On the first server machine, returns a command for each of the others, until one of them has joined. */
async function inviteServers(context: Context<StartOptions>, home: string): Promise<string[]> {
  if (context.options.supervised === true || (await readServerRecord(home))?.members.length !== 1) return [];
  const client = await openHome(context, home);
  const invite = async () =>
    formatServerCommand(findOutsideUrl(client), (await client.call(api.inviteNode, { role: 'server' })).invitation);
  return Promise.all(Array.from({ length: limits.serverMachines - 1 }, invite)).catch((thrown: unknown) => {
    context.note(`run \`das node invite --role server\` to add servers; it has failed now: ${getErrorMessage(thrown)}`);
    return [];
  });
}

/** Creates an invitation if other machines can reach the cluster. `text` tells the user how to add machines. */
async function inviteMachines(
  context: Context<StartOptions>,
  home: string,
  isComplete: boolean,
): Promise<{ command?: string; text?: string }> {
  const { options, io } = context;
  // The output of a supervised process is discarded.
  if (options.supervised === true) return {};
  if (!isReachable(options) || (options.bind !== undefined && !(await isPortFree(0, options.bind))))
    return { text: 'to add machines, start the cluster with --bind and an address that they reach' };
  if (!isComplete) return { text: 'run `das node invite` to add machines, as soon as all services run' };
  try {
    const client = await openHome(context, home);
    const { invitation, role } = await client.call(api.inviteNode, { uses: 'any' });
    const command = formatJoinCommand({ ...options, settings: io.env }, client.current, invitation);
    return {
      command,
      text: `${command}\n        (admits ${role} nodes for one hour; \`das node invite\` prints a new command)`,
    };
  } catch (thrown) {
    return { text: `run \`das node invite\` to add machines; it has failed now: ${getErrorMessage(thrown)}` };
  }
}
