import { type InputOf, api } from '@das/contracts';
import { readHomeRecord, resolveEndpoint, resolveHomes } from '@das/cluster-home';
import { toIsoString, parseInteger } from '@das/kernel';
import { findSupervisedHome, hasHosts } from '../../client/cli-client.js';
import type { Context, GlobalOptions } from '../../context.js';
import { parseDuration } from '../../core/parse.js';
import { trustLines } from '../../output/cluster/access-lines.js';
import {
  findOutsideUrl,
  formatJoinCommand,
  formatServerCommand,
  isLoopback,
} from '../../output/cluster/command-lines.js';
import { type ConfirmOptions, confirmLoss } from '../confirm-loss.js';

type Wanted = InputOf<typeof api.inviteNode>;

interface InviteOptions extends GlobalOptions {
  readonly role?: Wanted['role'];
  readonly uses?: string;
  readonly expires?: string;
}

/** `das node invite`: prints the command with which a machine joins. */
export async function inviteNode(context: Context<InviteOptions>): Promise<void> {
  const { role, uses = '1', expires = '1h' } = context.options;
  const wanted: Wanted = {
    role,
    uses: uses === 'any' ? uses : parseInteger(uses, '--uses', 1),
    expiresMs: parseDuration(expires, '--expires'),
  };
  const client = await context.createClient();
  const invited = await client.call(api.inviteNode, wanted);
  const { home } = await resolveEndpoint(context.options, context.io);
  const start = home?.startedBy === 'up' ? (await readHomeRecord(home.path)).up : undefined;
  const command =
    role === 'server'
      ? formatServerCommand(findOutsideUrl(client), invited.invitation)
      : formatJoinCommand({ settings: {}, ...start, ...start?.options }, findOutsideUrl(client), invited.invitation);
  const url = /https:\S+/.exec(command)?.[0] ?? '';
  if (isLoopback(new URL(url).hostname) && start?.options.relayPort === undefined)
    context.note('only this machine can reach that address; for other machines, start the cluster with --bind ADDR');
  context.note(`role: ${invited.role}; machines: ${uses}; valid until ${toIsoString(invited.expiresAt)}`);
  for (const line of trustLines) context.note(line);
  await context.print({ ...invited, url, command }, command);
}

/** `das node replace NAME`: frees the place of a lost server machine, and invites its successor. */
export async function replaceServer(context: Context<ConfirmOptions>, name: string): Promise<void> {
  const { removeServer } = await import('@das/replication');
  const loss = `this would remove the server ${name} for good: its copy of the database becomes useless, and no other server may fail until a successor has joined`;
  await removeServer(resolveHomes(context.options, context.io).up, name, context.clock, () =>
    confirmLoss(context, loss),
  );
  context.note(`removed the server ${name}; its disk holds all secrets of the cluster, so erase it`);
  context.note(`das nodes lists it until its successor takes the name, or until you run das node remove ${name}`);
  await inviteNode({ ...context, options: { ...context.options, role: 'server' } });
}

/** `das node remove NAME`. */
export async function removeNode(context: Context, node: string): Promise<void> {
  const client = await context.createClient();
  if (hasHosts(findSupervisedHome(client))) {
    const { removeHost } = await import('../hosts/node-commands.js');
    if (await removeHost(context, client, node)) return;
  }
  const removed = await client.call(api.removeNode, { node });
  for (const warning of removed.warnings) context.warn(warning);
  context.note('its home may still have input files of jobs');
  await context.print(removed, removed.wasRemoved ? `${removed.name} was already removed` : `removed ${removed.name}`);
}
