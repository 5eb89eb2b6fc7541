import { spawn } from 'node:child_process';
import { type Hosts, api } from '@das/contracts';
import { type Credentials, listRunningProcesses, resolveHome, writePrivateFile } from '@das/supervisor';
import type { CliClient } from '../client/cli-client.js';
import { listOwnNodes } from '../client/own-cluster.js';
import type { Context } from '../context.js';
import { createClusterUnknownError } from '../errors.js';
import { findOutsideUrl } from '../output/cluster/command-lines.js';
import { type HostOptions, namesHosts } from './hosts/host-options.js';
import { openJobHosts } from './hosts/open-hosts.js';

/**
 * `das open`: opens the web page of the cluster in the browser, already signed in. Always prints the address, because the browser may run
 * on another machine.
 */
export async function open(context: Context<HostOptions & { readonly credentials?: boolean }>): Promise<void> {
  if (context.options.credentials) return context.io.out(`${JSON.stringify(await describeCredentials(context))}\n`);
  const client = await context.createClient();
  const { ticket } = await client.call(api.createTicket, {});
  const { DISPLAY, WAYLAND_DISPLAY } = context.io.env;
  const base = DISPLAY || WAYLAND_DISPLAY ? client.current : findOutsideUrl(client);
  const url = `${base}/#${new URLSearchParams({ ticket, to: '/' }).toString()}`;
  await context.print({ url }, url);
  if (DISPLAY || WAYLAND_DISPLAY) await startBrowser(context, url);
  context.note(
    'this address signs in once, within ten minutes; paste it into a browser if no page opens, and do not share it',
  );
}

/**
 * Returns the output of `das open --credentials`. Starts the local cluster if necessary, and updates the addresses of a login.
 * @throws NoClusterError if no cluster runs and none may be started.
 */
async function describeCredentials(context: Context<HostOptions>): Promise<Credentials & { readonly hosts?: Hosts }> {
  const { options, io } = context;
  const client = (await context.createClient()) as CliClient;
  const { endpoint } = client;
  const { urls, token, ca, home } = endpoint;
  if (urls.length === 0) throw createClusterUnknownError(home);
  const local = home && { home: home.path, processes: await listRunningProcesses(resolveHome(options, io)) };
  return {
    urls,
    token,
    ca,
    ownNodes: await listOwnNodes(endpoint, options, io),
    ...local,
    ...(await connectHosts(context, client)),
  };
}

/** A program cannot show prompts or notes later. So it waits for the hosts that it names, but not for the saved ones. */
async function connectHosts(context: Context<HostOptions>, client: CliClient): Promise<{ readonly hosts?: Hosts }> {
  const link = await openJobHosts(context, client, { mayAsk: namesHosts(context.options) });
  try {
    await link?.waitForTargets();
    const hosts = await link?.toOption();
    return hosts ? { hosts } : {};
  } finally {
    await link?.close();
  }
}

/** All users of the machine can read the arguments of a process. So the browser gets a private file that leads to the address. */
async function startBrowser({ io }: Context, url: string): Promise<void> {
  const target = url.replace(/[&"]/g, (character) => `&#${character.charCodeAt(0)};`);
  const page = `<!doctype html><title>DAS Node</title><meta http-equiv="refresh" content="0;url=${target}">\n`;
  const file = await writePrivateFile(io.env, 'open.html', page);
  const child = spawn('xdg-open', [file], { env: io.env, stdio: 'ignore', detached: true });
  // If `xdg-open` is missing, the user can open the printed address.
  child.once('error', () => undefined);
  child.unref();
}
