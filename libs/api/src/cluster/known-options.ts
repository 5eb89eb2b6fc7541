import {
  Fault,
  type NodeChoice,
  type NodeView,
  canGetNodes,
  knowsOptions,
  selectRunners,
  softwareVersion,
} from '@das/contracts';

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
  throw new Fault('NODE_NONE_FITS', `the option ${used.join(', ')} is too new for ${names.join(', ')}`, {
    field: used[0],
    hint: `install version ${softwareVersion} there and restart the nodes, or omit the option`,
  });
}
