import type { Cluster } from '@das/supervisor';
import { runAtHome } from './homes.js';

/** Returns the two arguments of `das join` for a secured cluster. `options` are those for `das node invite`. */
export async function inviteMachine(
  { home }: Cluster,
  ...options: string[]
): Promise<[url: string, invitation: string]> {
  const { code, stdout, stderr } = await runAtHome(home, ['node', 'invite', '--json', ...options], home, {});
  if (code !== 0) throw new Error(`das node invite failed: ${stderr}`);
  const { url, invitation } = JSON.parse(stdout) as { url: string; invitation: string };
  return [url, invitation];
}
