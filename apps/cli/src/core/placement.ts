import type { Placement } from '@das/contracts';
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
  const placement: Record<string, string[]> = {};
  if (node !== undefined) Object.assign(placement, parseNodes(node));
  for (const text of label) {
    const [name = '', values] = text.split(/=(.*)/s);
    // An empty list would permit every value.
    if (name === '' || Object.hasOwn(placement, name) || (values !== undefined && splitList(values).length === 0))
      throw createValueError(text, 'valid', '--label', 'K=V, K=V1,V2 or K, each label once');
    placement[name] = values === undefined ? [] : splitList(values);
  }
  return placement;
}

function parseNodes(text: string): Placement {
  const nodes = splitList(text);
  if (nodes.length === 0)
    throw new UsageError('--node contains no node name', {
      field: '--node',
      expected: 'names or IDs of nodes, as in das nodes',
    });
  const ids = nodes.filter((node) => uuid.test(node));
  if (ids.length === 0) return { name: nodes };
  if (ids.length < nodes.length) throw createValueError(text, 'valid', '--node', 'only names, or only IDs');
  return { id: ids };
}
