/* Checks a submission against one list of nodes. */
import {
  Fault,
  type FolderRefusal,
  type JobOptions,
  type NodeChoice,
  type NodeView,
  type Placement,
  type Submission,
  awaitsHosts,
  canGetNodes,
  checkPermittedLimits,
  explainNoneFits,
  formatList,
  getHostSlots,
  isAvailable,
  isPermitted,
  isWithheld,
  knownNewOptions,
  knowsOptions,
  limits,
  listNewOptions,
  listSkipped,
  mayRunOn,
  selectRunners,
  softwareVersion,
  toLabelledNode,
} from '@das/contracts';
import type { NodeId } from '@das/kernel';

/** Maximum number of nodes that an error message lists. */
const listedMax = 10;

/** The capacity that the nodes offer to a new job. */
export interface Offer {
  /** The slots of each node that the job may use. */
  readonly nodes: readonly { readonly slots: number }[];
  /** Whether one of the job's hosts is still missing. */
  readonly awaitsHosts: boolean;
  /** Notes for the user about the nodes that the job names, or on which it can run. */
  readonly notes: readonly string[];
}

/** An empty list stands for unknown nodes, and refuses nothing. @throws Fault NODE_NONE_FITS with the reason. */
export function checkNodes(submission: Submission, nodes: readonly NodeView[]): Offer {
  const notes = checkPlacement(submission, nodes);
  if ((submission.limits ?? submission.cpus ?? submission.gpus) !== undefined) checkPermittedLimits(submission, nodes);
  const used = listUsedNewOptions(submission);
  if (used.length > 0) checkKnownOptions(used, submission, nodes);
  const offered = nodes.filter((node) => isAvailable(node) && !isWithheld(submission, node));
  return {
    nodes: offered.map(({ name, slots }) => ({ slots: Math.min(slots, getHostSlots(submission, name)) })),
    awaitsHosts: awaitsHosts(submission, nodes),
    notes,
  };
}

/** A submission has further fields, which are no options. */
export const listUsedNewOptions = (options: JobOptions): string[] =>
  listNewOptions(options).filter((name) => knownNewOptions.includes(name));

/** Returns the names of the nodes that could run a job now. */
export const listRunners = (choice: NodeChoice, nodes: readonly NodeView[]): NodeId[] =>
  nodes
    .filter((node) => isAvailable(node) && node.slots > 0 && node.isUnlisted !== true && mayRunOn(choice, node))
    .map(({ name }) => name);

/**
 * Checks that at least one known node fits the placement. The node need not be available now, because the job can wait for it.
 * Returns notes about the parts of the placement that get no work now. A command that runs `once` also runs on a drained node.
 */
function checkPlacement(choice: Submission, nodes: readonly NodeView[]): string[] {
  if ((choice.placement ?? choice.hosts) === undefined || nodes.length === 0 || canGetNodes(choice, nodes)) return [];
  if (!nodes.some((node) => mayRunOn(choice, node))) throw createNoneFitsFault(choice, nodes);
  const states = nodes
    .filter((node) => !isWithheld(choice, node))
    .map((node) => (node.drained === true && choice.command?.once !== true ? { ...node, state: 'drained' } : node));
  return choice.placement === undefined ? [] : listSkipped(choice.placement, states).map(({ message }) => message);
}

function createNoneFitsFault({ placement, hosts }: NodeChoice, nodes: readonly NodeView[]): Fault {
  const fitting = nodes.filter((node) => mayRunOn({ placement }, { ...node, isReserved: false }));
  if (fitting.length === 0) return createUnmetFault(placement ?? {}, nodes);
  const reasons = fitting.map(({ name }) =>
    getHostSlots({ hosts }, name) === 0 ? `it has 0 slots on ${name}` : `${name} is reserved for jobs that name it`,
  );
  return new Fault('NODE_NONE_FITS', `no node may run this job: ${formatList(reasons)}`, {
    hint: 'name a node with -S or --node, and give it at least one slot',
  });
}

/** An unknown name or ID has its own field, so that a client can name the option that has set it. */
function createUnmetFault(placement: Placement, nodes: readonly NodeView[]): Fault {
  const known = nodes.map(({ name, id, labels }) => toLabelledNode(name, id, labels));
  const select = (label: string): Placement => ({ [label]: placement[label]! });
  const unknown = ['name', 'id'].find(
    (label) => placement[label] && !known.some((node) => isPermitted(select(label), node)),
  );
  return new Fault('NODE_NONE_FITS', explainNoneFits(unknown ? select(unknown) : placement, known), {
    field: unknown ? `placement.${unknown}` : 'placement',
    expected: `${unknown ? 'names or IDs of nodes' : 'labels of a node'}, as \`das nodes\` lists them`,
  });
}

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
    hint: `install version ${softwareVersion} there and restart the nodes, or submit the job with their version`,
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
