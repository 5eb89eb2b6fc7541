import { readFile, realpath } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { type NodeView, api } from '@das/contracts';
import { type ClusterState, getSettingsFile, readHomeCa, resolveToken } from '@das/cluster-home';
import { formatShellWords } from '@das/kernel';
import { type Env, waitUntil } from '@das/platform/basics';
import { CliClient } from '../../client/cli-client.js';
import type { Context } from '../../context.js';
import { findExisting } from '../destination/output-folder.js';

/** Maximum time until the first heartbeats of ready nodes have arrived (ms). They are sent every second. */
const heartbeatsWithinMs = 5_000;

/** Returns false if the nodes of this machine run no items. They then need neither a sandbox nor a FUSE mount for remote execution. */
export const hasSlots = (env: Env): boolean => env['DAS_SLOTS'] !== '0';

type StartedNodes = readonly { readonly name: string; readonly rest?: string | undefined }[];

/**
 * Prints a warning if nodes that have just started use a weaker sandbox than bubblewrap. Without `canAskApi`, it reads their logs: a
 * machine that has joined has no token, and the API of a node that lacks services may not know its sandbox.
 */
export async function warnOfSandboxes(
  context: Context,
  home: string,
  started: StartedNodes,
  canAskApi: boolean,
): Promise<void> {
  if (canAskApi) return warnOfWeakSandboxes(context, home, started);
  for (const { name } of started) await repeatSandboxWarning(context, home, name);
}

/** Prints the warnings that the API reports about the sandboxes, and a warning if a sandbox is unknown. */
async function warnOfWeakSandboxes({ clock, warn }: Context, home: string, started: StartedNodes): Promise<void> {
  const client = new CliClient(
    { urls: started.flatMap(({ rest }) => rest ?? []), token: resolveToken(home, {}), ca: await readHomeCa(home) },
    clock,
  );
  let known: NodeView[] = [];
  const areAllKnown = async (): Promise<boolean> => {
    const reply = client.call(api.listNodes, {}, { signal: AbortSignal.timeout(heartbeatsWithinMs) });
    const { nodes } = await reply.catch(() => ({ nodes: known }));
    known = nodes.filter(
      ({ name, sandbox, sandboxWarning }) =>
        (sandbox ?? sandboxWarning) !== undefined && started.some((node) => node.name === name),
    );
    return known.length === started.length;
  };
  const warnings = (await waitUntil(areAllKnown, { clock, withinMs: heartbeatsWithinMs }))
    ? []
    : ['not every node has reported its sandbox; `das doctor` shows it later'];
  for (const warning of new Set([...known.flatMap(({ sandboxWarning }) => sandboxWarning ?? []), ...warnings]))
    warn(warning);
}

/** Prints the warning that the executor of a node has logged at its start. */
async function repeatSandboxWarning({ warn }: Context, home: string, node: string): Promise<void> {
  const log = await readFile(join(home, 'log', `${node}.log`), 'utf8').catch(() => '');
  const [line] = log.match(/^\{.*"sandbox":"\w+","refused":.*\}$/gm)?.slice(-1) ?? [];
  const { level, message = '' } = JSON.parse(line ?? '{}') as { level?: string; message?: string };
  if (level === 'warn') warn(message);
}

/** The settings for the folders from which jobs run programs, and their defaults in the home. */
const programFolders = { DAS_SCRATCH: 'scratch', DAS_CODE_CACHE: 'code' };

/** Returns a warning if the nodes of a home keep the programs of jobs on a disk that cannot run them. */
export async function findNoexecWarning(home: string, env: Env): Promise<string | undefined> {
  const mounts = await readFile('/proc/self/mounts', 'utf8').catch(() => '');
  const found = new Map<string, string>();
  for (const [setting, name] of Object.entries(programFolders)) {
    const folder = resolve(env[setting] || join(home, name));
    if (isNoexec(await realpath(findExisting(folder)).catch(() => folder), mounts)) found.set(setting, folder);
  }
  if (found.size === 0) return undefined;
  const [settings, folders] = [found.keys(), found.values()].map((texts) => [...texts].join(' and '));
  return `the disk of ${folders} is mounted with noexec, so programs and compiled packages that jobs send cannot run; start the node with ${settings} on another disk`;
}

/** Prints the warning of {@link findNoexecWarning}, if there is one. */
export async function warnOfNoexec({ io, warn }: Context, home: string): Promise<void> {
  const warning = await findNoexecWarning(home, io.env);
  if (warning !== undefined) warn(warning);
}

function isNoexec(path: string, mounts: string): boolean {
  const entries = mounts.split('\n').map((line) => line.split(' '));
  const containing = entries.flatMap(([, point, , options = '']) => {
    const folder = point?.replaceAll(/\\(\d{3})/g, (_, code: string) => String.fromCharCode(parseInt(code, 8)));
    return folder && `${path}/`.startsWith(join(folder, '/')) ? [{ length: folder.length, options }] : [];
  });
  // The last mount at a path hides the earlier ones.
  const innermost = containing.sort((a, b) => a.length - b.length).at(-1);
  return innermost?.options.split(',').includes('noexec') === true;
}

/** Names the services that the user has left out, and prints for each node how to start a replacement. */
export function noteOmittedServices({ note }: Context, home: string, state: ClusterState | undefined): void {
  const { omittedServices = [], nodes = [] } = state ?? {};
  if (omittedServices.length === 0) return;
  for (const { name } of nodes) {
    const command = `node --env-file ${formatShellWords([getSettingsFile(home, name)])} PROGRAM`;
    note(
      `${name} runs without ${omittedServices.join(', ')}, as DAS_NODE_SERVICES specifies; start a replacement with \`${command}\``,
    );
  }
}
