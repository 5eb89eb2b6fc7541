import type { Cluster } from '@das/supervisor';
import { startProcess } from '../command-line.js';
import { dasProgram } from '../harness.js';

/** Returns the two arguments of `das join` for a secured cluster. `options` are those for `das node invite`. */
export async function inviteMachine(
  { home }: Cluster,
  ...options: string[]
): Promise<[url: string, invitation: string]> {
  const words = [process.execPath, dasProgram, '--home', home, 'node', 'invite', '--json', ...options];
  const { code, stdout, stderr } = await startProcess(words, home, process.env).ended;
  if (code !== 0) throw new Error(`das node invite failed: ${stderr}`);
  const { url, invitation } = JSON.parse(stdout) as { url: string; invitation: string };
  return [url, invitation];
}
