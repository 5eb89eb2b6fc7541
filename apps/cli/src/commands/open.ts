import { spawn } from 'node:child_process';
import { api } from '@das/contracts';
import { writePrivateFile } from '@das/cluster-home';
import type { Context } from '../context.js';
import { findOutsideUrl } from '../output/cluster/command-lines.js';

/**
 * `das open`: opens the web page of the cluster in the browser, already signed in. Always prints the address, because the browser may run
 * on another machine.
 */
export async function open(context: Context): Promise<void> {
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
