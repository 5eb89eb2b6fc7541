import { type Placement, optionUnits } from '@das/contracts';
import { UsageError, createValueError } from './parse.js';

/** Options of the command line that select the nodes of a job. */
export interface PlacementOptions {
  readonly node?: string;
  readonly label?: readonly string[];
}

const uuid = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i;

const splitList = (text: string): string[] =>
  text
    .split(',')
    .map((one) => one.trim())
    .filter((one) => one !== '');

/** Parses `--node` and `--label`. Returns undefined if neither is given. @throws UsageError. */
export function parsePlacement({ node, label = [] }: PlacementOptions): Placement | undefined {
  if (node === undefined && label.length === 0) return undefined;
  const text = [...(node === undefined ? [] : [toNodeLabel(node)]), ...label].join(' ');
  const { labels } = optionUnits;
  const placement = labels.parse(text) as Placement | undefined;
  if (placement === undefined) throw createValueError(text, labels.noun, '--label', labels.expected);
  return placement;
}

/** Every node has the labels `name` and `id`, so `--node` is a short form of `--label`. */
function toNodeLabel(text: string): string {
  const nodes = splitList(text);
  if (nodes.length === 0)
    throw new UsageError('--node contains no node name', {
      field: '--node',
      expected: 'names or IDs of nodes, as in das nodes',
    });
  const ids = nodes.filter((node) => uuid.test(node)).length;
  if (ids > 0 && ids < nodes.length) throw createValueError(text, 'valid', '--node', 'only names, or only IDs');
  return `${ids > 0 ? 'id' : 'name'}=${nodes.join(',')}`;
}
