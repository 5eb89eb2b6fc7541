import type { NodeView } from '../api-bodies.js';
import type { NodeFilter, NodeQuery, NodeSummary } from './filter.js';
import { summarizeServices } from './instances.js';
import { type PageRequest, takePage } from '../values/pages.js';
import { toLabelledNode } from '../values/placement.js';

/** The fields of a node that filters and summaries read. */
export type ListedNode = Pick<
  NodeView,
  'name' | 'id' | 'state' | 'role' | 'labels' | 'drained' | 'warning' | 'services'
> & {
  readonly version?: string | undefined;
  readonly slots?: number | undefined;
};

/** Maximum number of groups of one kind in a summary. */
const groupsMax = 16;

const hasProblem = ({ state, warning }: ListedNode): boolean =>
  state === 'suspect' || state === 'dead' || warning !== undefined;

/** A regular expression could take exponential time for a pattern with many stars. */
function matchesPattern(name: string, pattern: string): boolean {
  const [first = '', ...middle] = pattern.split('*');
  const last = middle.pop();
  if (last === undefined) return name === pattern;
  let at = first.length;
  for (const part of middle) at = name.includes(part, at) ? name.indexOf(part, at) + part.length : Infinity;
  return name.startsWith(first) && name.endsWith(last) && at + last.length <= name.length;
}

function matches(node: ListedNode, { state, role, label, release, name, problems }: NodeFilter): boolean {
  const { labels } = toLabelledNode(node.name, node.id, node.labels);
  const hasLabel = ([key = '', value]: string[]): boolean =>
    Object.hasOwn(labels, key) && (value === undefined || labels[key] === value);
  return (
    (state === undefined || listStates(node).includes(state)) &&
    (role === undefined || node.role === role) &&
    (label === undefined || label.split(',').every((pair) => hasLabel(pair.split('=')))) &&
    (release === undefined || node.version === release) &&
    (name === undefined || matchesPattern(node.name.toLowerCase(), name.toLowerCase())) &&
    (problems !== true || hasProblem(node))
  );
}

const listStates = ({ state, drained }: ListedNode): string[] => (drained === true ? [state, 'drained'] : [state]);

function countGroups(values: readonly string[]): NodeSummary['states'] {
  const counts = new Map<string, number>();
  for (const value of values) counts.set(value, (counts.get(value) ?? 0) + 1);
  const groups = [...counts]
    .map(([value, nodes]) => ({ value, nodes }))
    .sort((one, other) => other.nodes - one.nodes || (one.value < other.value ? -1 : 1));
  if (groups.length <= groupsMax) return groups;
  const nodes = groups.splice(groupsMax - 1).reduce((sum, group) => sum + group.nodes, 0);
  return [...groups, { value: '…', nodes }];
}

function summarize(nodes: readonly ListedNode[]): NodeSummary {
  const available = nodes.filter(({ state }) => state === 'alive' || state === 'suspect');
  return {
    nodes: nodes.length,
    available: available.length,
    problems: nodes.filter(hasProblem).length,
    slots: available.reduce((sum, { slots = 0 }) => sum + slots, 0),
    states: countGroups(nodes.flatMap(listStates)),
    roles: countGroups(nodes.flatMap(({ role }) => role ?? [])),
    versions: countGroups(nodes.flatMap(({ version }) => version ?? [])),
    labels: countGroups(nodes.flatMap(({ labels = {} }) => Object.entries(labels).map((pair) => pair.join('=')))),
    services: summarizeServices(nodes),
  };
}

/** Nodes with problems come first, then the nodes that are not workers. Nodes that have left come last. */
const toRank = (node: ListedNode): number =>
  hasProblem(node) ? 0 : node.state === 'left' ? 3 : node.role === 'worker' ? 2 : 1;

/** Returns the requested page of the nodes that match a query, and the summary of all that match. */
export function selectNodes<Node extends ListedNode>(
  all: readonly Node[],
  query: NodeQuery & PageRequest,
): { nodes: Node[]; summary: NodeSummary; next?: string } {
  const found = all.filter((node) => matches(node, query));
  const toKey = (node: Node): string => (query.sort === 'problems' ? `${toRank(node)}${node.name}` : node.name);
  const { entries, ...position } = takePage(found, toKey, query);
  return { nodes: entries, summary: summarize(found), ...position };
}
