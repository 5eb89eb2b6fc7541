import { spawn } from 'node:child_process';
import { api } from '@das/contracts';
import type { Context } from '../context.js';

/**
 * `das open`: opens the web page of the cluster in the browser, already signed in. Always prints the address, because the browser may run
 * on another machine.
 */
export async function open(context: Context): Promise<void> {
  const client = await context.createClient();
  const { ticket } = await client.call(api.getSession, {});
  const url = `${client.current}/#${new URLSearchParams({ ticket, to: '/' }).toString()}`;
  await context.print({ url }, url);
  const { DISPLAY, WAYLAND_DISPLAY } = context.io.env;
  if (DISPLAY || WAYLAND_DISPLAY) startBrowser(url);
  context.note('this address signs in once without a token, within ten minutes; do not share it');
}

function startBrowser(url: string): void {
  const child = spawn('xdg-open', [url], { stdio: 'ignore', detached: true });
  // If `xdg-open` is missing, the user can open the printed address.
  child.once('error', () => undefined);
  child.unref();
}
