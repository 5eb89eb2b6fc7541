import {
  Fault,
  canGetNodes,
  knowsOptions,
  layerOption,
  limits,
  selectRunners,
  softwareVersion,
  type FolderRefusal,
  type NodeChoice,
  type NodeView,
} from '@das/contracts';
import type { NodeId } from '@das/kernel';

/** Maximum number of nodes that an error message lists. */
const listedMax = 10;

/**
 * Checks that the cluster can run a job with the new options `used`. Every node that can store or schedule the job must know them, even an
 * absent one, because it can return at any time. Of the nodes that run jobs, one is enough.
 * @throws Fault NODE_NONE_FITS with the nodes that need an upgrade.
 */
export function checkKnownOptions(used: readonly string[], choice: NodeChoice, nodes: readonly NodeView[]): void {
  // A node without an executor announces nothing.
  const isOld = (node: NodeView): boolean => node.version !== softwareVersion && !knowsOptions(node, used);
  // A cluster without credentials has no roles, and cannot remove a node that has left.
  const controls = nodes.filter(({ role, state }) => (role === undefined ? state !== 'left' : role !== 'worker'));
  const placed = selectRunners(choice, nodes).filter(({ slots }) => slots > 0);
  const hasNoRunner = placed.every(isOld) && !canGetNodes(choice, nodes);
  const old = [...new Set([...controls.filter(isOld), ...(hasNoRunner ? placed : [])])];
  if (old.length === 0) return;
  const names = old.slice(0, listedMax).map(({ name, version }) => `${name} (${version})`);
  const hint = `install version ${softwareVersion} there and restart the nodes`;
  if (used.includes(layerOption))
    throw new Fault(
      'NODE_NONE_FITS',
      `the npm packages of this job are sent in a form that is too new for ${names.join(', ')}`,
      {
        hint: `${hint}, or submit the job with the older version`,
      },
    );
  if (used.includes('surroundings'))
    throw new Fault('NODE_NONE_FITS', `${names.join(', ')} cannot give a job your time zone, locale and NODE_ENV`, {
      hint: `${hint}, or submit the job with the older version`,
    });
  throw new Fault('NODE_NONE_FITS', `the option ${used.join(', ')} is too new for ${names.join(', ')}`, {
    field: used[0],
    hint: `${hint}, or omit the option`,
  });
}

/** Number of nodes that are asked at the same time. */
const nodesAtOnce = 16;

/**
 * Checks that one of the nodes permits all folders of a job. Accepts the job if a node does not reply, because that node may permit them.
 * Nodes check the folders again before they start a worker.
 * @throws Fault NODE_NONE_FITS with the reasons of the nodes.
 */
export async function checkPermittedFolders(
  nodes: readonly NodeId[],
  ask: (node: NodeId) => Promise<FolderRefusal | undefined>,
): Promise<void> {
  const refusals: Array<FolderRefusal & { readonly node: string }> = [];
  for (let from = 0; from < nodes.length; from += nodesAtOnce) {
    const asked = nodes.slice(from, from + nodesAtOnce).map(async (node) => {
      const refusal = await ask(node).catch(() => undefined);
      return refusal && { ...refusal, node };
    });
    for (const reply of asked) {
      const refusal = await reply;
      if (refusal === undefined) return;
      refusals.push(refusal);
    }
  }
  const [first] = refusals;
  if (first === undefined) return;
  const reasons = [...new Set(refusals.map(({ message }) => message))].map((message) => {
    const names = refusals.filter((one) => one.message === message).map(({ node }) => node);
    return `on ${names.length > 3 ? `${names.length} nodes` : names.join(', ')}, ${message}`;
  });
  const message = `no node can run this job: ${reasons.join('; ')}`.slice(0, limits.messageChars);
  throw new Fault('NODE_NONE_FITS', message, { field: first.field, hint: first.hint });
}
