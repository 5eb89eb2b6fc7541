import type { NodeView } from '@das/contracts';
import { formatBytes } from '@das/kernel';
import { formatAge, formatCount, formatNumber, formatPercent } from '../format.js';
import type { Fact } from '../ui/facts.js';

/** Describes in one or two sentences whether a node gets work. */
export function describeNode({ state, drained, leader, running, slots }: NodeView): string {
  if (state === 'left') return 'The node has stopped.';
  if (state !== 'alive') return 'The node does not respond.';
  const load = `${formatNumber(running)} of ${formatCount(slots, 'slot')} in use.`;
  const work = drained === true ? `The node is drained and gets no new work. ${load}` : load;
  return leader ? `${work} It leads the cluster.` : work;
}

const formatKnown = <T>(value: T | undefined, format: (value: T) => string): string =>
  value === undefined ? 'unknown' : format(value);

/** Lists what a node has, and how much of it is in use. */
export function listResources(node: NodeView): Fact[] {
  const { cores, cpu, memoryBytes, memoryAllBytes, gpus = 0, running, queued, committing = 0 } = node;
  const load = cpu === undefined ? '' : `, ${formatPercent(cpu)} busy`;
  const used = memoryBytes === undefined ? '' : `, ${formatBytes(memoryBytes)} in use`;
  return [
    ['Slots', `${formatNumber(node.slots)}, ${formatNumber(running)} in use`],
    ['Cores', formatKnown(cores, (all) => `${all}${load}`)],
    ['Memory', formatKnown(memoryAllBytes, (all) => `${formatBytes(all)}${used}`)],
    ['Memory for jobs', formatKnown(node.workerMemoryBytes, formatBytes)],
    ['GPUs', gpus === 0 ? 'none' : String(gpus)],
    ['Other attempts', `${queued} queued, ${committing} committing`],
  ];
}

/** Lists the labels and the settings of a node. `now` is in ms since 1970. */
export function listDetails(
  { labels = {}, python, sandbox, version, restUrl, startedAt, state, route, role }: NodeView,
  now: number,
): Fact[] {
  const pairs = Object.entries(labels).map(([key, value]) => `${key}=${value}`);
  return [
    ['Labels', pairs.join(', ') || 'none'],
    ['Python', python ?? 'unknown'],
    ['Sandbox', sandbox ?? 'unknown'],
    ['Version', version],
    role === 'worker' ? ['Role', 'worker: it only runs items, and has no API'] : ['Address', restUrl ?? 'unknown'],
    ['Gossip', state],
    ['Route', route?.join(' > ') ?? 'direct'],
    ['Started', formatKnown(startedAt, (at) => `${formatAge(now - at)} ago`)],
  ];
}
