import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type NodeView, api } from '@das/contracts';
import type { Env } from '@das/platform/basics';
import { waitUntil } from '@das/supervisor';
import { CliClient } from '../../client/cli-client.js';
import { readHomeCa, resolveToken } from '../../client/endpoint.js';
import type { Context } from '../../context.js';

/** Maximum time until the first heartbeats of ready nodes have arrived (ms). They are sent every second. */
const heartbeatsWithinMs = 5_000;

/** Returns false if the nodes of this machine run no items. They then need neither a sandbox nor a view for copies. */
export const hasSlots = (env: Env): boolean => env['DAS_SLOTS'] !== '0';

/** Prints a warning if nodes that have just started use a weaker sandbox than bubblewrap, or if their sandbox is unknown. */
export async function warnOfWeakSandboxes(
  { clock, warn }: Context,
  home: string,
  started: readonly { readonly name: string; readonly rest?: string | undefined }[],
): Promise<void> {
  const client = new CliClient(
    { urls: started.flatMap(({ rest }) => rest ?? []), token: resolveToken(home, {}), ca: await readHomeCa(home) },
    clock,
  );
  let known: NodeView[] = [];
  const areAllKnown = async (): Promise<boolean> => {
    const reply = client.call(api.listNodes, {}, { signal: AbortSignal.timeout(heartbeatsWithinMs) });
    const { nodes } = await reply.catch(() => ({ nodes: known }));
    known = nodes.filter(({ name, sandbox }) => sandbox !== undefined && started.some((node) => node.name === name));
    return known.length === started.length;
  };
  const warnings = (await waitUntil(areAllKnown, { clock, withinMs: heartbeatsWithinMs }))
    ? []
    : ['not every node has reported its sandbox; `das doctor` shows it later'];
  for (const warning of new Set([...known.flatMap(({ sandboxWarning }) => sandboxWarning ?? []), ...warnings]))
    warn(warning);
}

/** Prints the warning that the executor of a joined node has logged at its start. This machine has no token to ask the API. */
export async function repeatSandboxWarning({ warn }: Context, home: string, node: string): Promise<void> {
  const log = await readFile(join(home, 'log', `${node}.log`), 'utf8').catch(() => '');
  const [line] = log.match(/^\{.*"sandbox":"\w+","refused":.*\}$/gm)?.slice(-1) ?? [];
  const { level, message = '' } = JSON.parse(line ?? '{}') as { level?: string; message?: string };
  if (level === 'warn') warn(message);
}
