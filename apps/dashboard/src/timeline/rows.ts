import type { Timeline } from '@das/contracts';

/** One row of the timeline: a slot, all slots of a node, or a group of nodes. */
export interface Row {
  /** Name of the node or of the group. */
  readonly node: string;
  /** Number of the slot, or undefined if the row shows a complete node. */
  readonly slot: number | undefined;
  /** Positions of the row's slots in the list `slots` of the timeline. */
  readonly lanes: readonly number[];
  /** Upper edge (px). */
  readonly top: number;
  /** Height (px). */
  readonly height: number;
}

export interface Rows {
  readonly rows: readonly Row[];
  /** For each slot of the job, the position of its row in `rows`. */
  readonly rowOfLane: readonly number[];
  readonly bottom: number;
}

/** If the job used more slots than this, the timeline shows one row for each node. */
const slotRowsMax = 64;
/** If the job used more nodes than this, the timeline shows one row for each group of nodes. */
const nodeRowsMax = 64;
/** Maximum number of groups of nodes. Their rows are high enough for their names. */
const groupsMax = 32;
const groupPx = 14;
/** Maximum number of nodes in a group, because a request for a timeline cannot select more. */
const selectedMax = 128;
/** Preferred total height of all rows (px). The total can differ, because each row has a minimum and a maximum height. */
const rowsPx = 330;
/** Height of a row that shows one slot (px). */
const slotPx = { min: 6, max: 20 };
/** Height of a row that shows a complete node (px). */
const nodePx = { min: 3, max: 24 };
/** Space between two nodes (px). */
const gapPx = 7;

/** A node, or several nodes whose names follow each other. */
export interface NodeGroup {
  readonly name: string;
  readonly nodes: readonly string[];
  readonly lanes: readonly number[];
}

/** Returns each node of a timeline as its own group. If there are many nodes, returns groups of equal size. */
export function groupNodes(slots: Timeline['slots']): NodeGroup[] {
  const lanes = new Map<string, number[]>();
  slots.forEach(([node], lane) => lanes.set(node, [...(lanes.get(node) ?? []), lane]));
  const names = [...lanes.keys()].sort(new Intl.Collator('en', { numeric: true }).compare);
  const size = names.length > nodeRowsMax ? Math.min(selectedMax, Math.ceil(names.length / groupsMax)) : 1;
  return Array.from({ length: Math.ceil(names.length / size) }, (_, i) => {
    const nodes = names.slice(i * size, (i + 1) * size);
    const name = `${nodes[0]}${nodes.length > 1 ? ` +${nodes.length - 1}` : ''}`;
    return { name, nodes, lanes: nodes.flatMap((node) => lanes.get(node) ?? []) };
  });
}

/**
 * Places the slots of the job from `top` (px) downwards, grouped by node. `open` contains the nodes whose slots are shown even in a large
 * cluster. With `isWide`, each lane is a complete node.
 */
export function placeRows(slots: Timeline['slots'], open: ReadonlySet<string>, top: number, isWide = false): Rows {
  const nodes = new Map(groupNodes(slots).map(({ name, lanes }) => [name, lanes]));
  const isGrouped = slots.some(([node]) => !nodes.has(node));
  const isLarge = isWide || slots.length > slotRowsMax;
  const groups = [...nodes].map(([node, lanes]) => ({ node, lanes, isOpen: !isLarge || (!isWide && open.has(node)) }));
  const slotHeight = isLarge ? slotPx.min : clampHeight(slots.length, slotPx);
  const nodeHeight = isGrouped ? groupPx : clampHeight(nodes.size, nodePx);
  const rowOfLane = slots.map(() => 0);
  const rows: Row[] = [];
  let y = top;
  for (const { node, lanes, isOpen } of groups) {
    if (rows.length > 0) y += !isLarge || isOpen ? gapPx : nodeHeight > 8 ? 3 : 1;
    const parts = isOpen ? lanes.map((lane) => [lane]) : [lanes];
    for (const part of parts) {
      for (const lane of part) rowOfLane[lane] = rows.length;
      const height = isOpen ? slotHeight : nodeHeight;
      const slot = isOpen ? slots[part[0] ?? 0]?.[1] : undefined;
      rows.push({ node, slot, lanes: part, top: y, height });
      y += height;
    }
  }
  return { rows, rowOfLane, bottom: y };
}

const clampHeight = (count: number, { min, max }: { readonly min: number; readonly max: number }): number =>
  Math.max(min, Math.min(max, Math.floor(rowsPx / Math.max(1, count))));

/** Top and bottom of the rows of one node (px). The name of the node and its unavailable periods are drawn between them. */
export interface NodeRows {
  readonly node: string;
  readonly top: number;
  readonly bottom: number;
}

export function groupByNode({ rows }: Rows): NodeRows[] {
  const nodes = new Map<string, NodeRows>();
  for (const { node, top, height } of rows)
    nodes.set(node, { node, top: nodes.get(node)?.top ?? top, bottom: top + height - 1 });
  return [...nodes.values()];
}
