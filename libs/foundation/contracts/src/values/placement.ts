import { z } from 'zod';

/** The labels of a node. */
export type Labels = Readonly<Record<string, string>>;

/**
 * Maximum size of the labels as JSON (bytes). With this limit, the labels and all other attributes fit into the 512 bytes of a member's
 * metadata.
 */
export const labelsBytesMax = 128;
const labelName = /^[A-Za-z0-9_.-]{1,40}$/;
const labelValue = /^[A-Za-z0-9_.:/-]{0,60}$/;
/** Every node has these labels. The operator cannot set them. */
const reserved: ReadonlySet<string> = new Set(['name', 'id']);

/** A node with this label is not listed after it has stopped in order. The value names its provider, such as a job of Slurm. */
export const temporaryLabel = 'temporary';

/** Parses `k=v,k2=v2`. Returns the labels, or a description of the first problem. */
export function parseLabels(text: string): { readonly labels: Labels } | { readonly problem: string } {
  const pairs = text
    .split(',')
    .map((one) => one.trim())
    .filter((one) => one !== '');
  const labels: Record<string, string> = {};
  for (const pair of pairs) {
    const [name = '', value = '', ...more] = pair.split('=');
    const isPair = pair.includes('=') && more.length === 0 && labelName.test(name) && labelValue.test(value);
    if (!isPair) return { problem: `${JSON.stringify(pair)} is not k=v with letters, digits and _.-:/` };
    if (reserved.has(name)) return { problem: `the label ${name} is reserved, because every node has it` };
    labels[name] = value;
  }
  const bytes = JSON.stringify(labels).length;
  return bytes <= labelsBytesMax
    ? { labels }
    : { problem: `${bytes} bytes exceed the limit: at most ${labelsBytesMax}` };
}

/** The setting `DAS_LABELS`, which several services read. */
export const labelsSetting = z
  .string()
  .default('')
  .transform((text, context): Labels => {
    const parsed = parseLabels(text);
    if ('labels' in parsed) return parsed.labels;
    context.addIssue({ code: 'custom', message: parsed.problem });
    return {};
  })
  .describe(
    `Labels of this node, for the placement of jobs: k=v,k2=v2 (at most ${labelsBytesMax} bytes). A node with the label ${temporaryLabel} leaves \`das nodes\` and loses its credential when it stops.`,
  );

export const labelsSchema = z
  .record(z.string().max(40), z.string().max(100))
  .describe('labels that the operator has assigned to the node');

const keysMax = 16;
const valuesMax = 64;

/** Selects the nodes that may run a job. */
export const placementSchema = z
  .record(
    z.string().regex(labelName, 'expected the name of a label'),
    z.array(z.string().regex(labelValue, 'expected the value of a label')).max(valuesMax),
  )
  .refine((placement) => Object.keys(placement).length <= keysMax, `expected at most ${keysMax} labels`)
  .describe(
    'nodes that may run the job: for each label, the permitted values, or [] if the node only needs the label; every node has the labels `name` and `id`',
  );
export type Placement = z.infer<typeof placementSchema>;

/** A node with all its labels, including `name` and `id`. */
export interface LabelledNode {
  readonly name: string;
  readonly labels: Labels;
}

/** Returns a node with its labels, `name` and `id`. A node without an ID cannot take that of another node as a label. */
export const toLabelledNode = (
  name: string,
  id: string | undefined,
  { id: _, ...labels }: Labels = {},
): LabelledNode => ({
  name,
  labels: { ...labels, name, ...(id === undefined ? {} : { id }) },
});

type Condition = readonly [label: string, values: readonly string[]];

const isMet = ([label, values]: Condition, { labels }: LabelledNode): boolean => {
  const value = Object.hasOwn(labels, label) ? labels[label] : undefined;
  return value !== undefined && (values.length === 0 || values.includes(value));
};

/** Returns whether the placement permits the node. Without a placement, every node is permitted. */
export const isPermitted = (placement: Placement | undefined, node: LabelledNode): boolean =>
  placement === undefined || Object.entries(placement).every((condition) => isMet(condition, node));

/** Returns whether the placement selects nodes by their name or ID. */
export const namesNodes = (placement: Placement | undefined): boolean =>
  [placement?.['name'], placement?.['id']].some((values = []) => values.length > 0);

/**
 * Explains why no node fits: `no node has gpu=yes: it is missing on node-1 and node-2, and is "no" on node-3`. Call this function only if
 * {@link isPermitted} returns false for all nodes.
 */
export function explainNoneFits(placement: Placement, nodes: readonly LabelledNode[]): string {
  if (nodes.length === 0) return 'no node is known';
  const conditions = Object.entries(placement);
  const unmet = conditions.find((condition) => !nodes.some((node) => isMet(condition, node)));
  if (unmet !== undefined) return explainUnmet(unmet, nodes);
  const reasons = nodes.map((node) => {
    const missing = conditions.filter((condition) => !isMet(condition, node)).map(formatCondition);
    return `${node.name} lacks ${formatList(missing)}`;
  });
  return `no node has ${formatList(conditions.map(formatCondition))}: ${shortenList(reasons).join(', ')}`;
}

/** A node, or a value of a label, that a placement asks for and that gets no work. */
export interface Skipped {
  readonly message: string;
  /** True if the placement has the name or the ID of the node. */
  readonly isNamed: boolean;
}

/** Lists the values of a placement that select no node, and the selected nodes that are not alive. */
export function listSkipped(
  placement: Placement | undefined,
  nodes: ReadonlyArray<{ name: string; state: string; id?: string | undefined; labels?: Labels | undefined }>,
): Skipped[] {
  const known = nodes.map(({ name, id, labels, state }) => ({ ...toLabelledNode(name, id, labels), state }));
  const permitted = known.filter((node) => isPermitted(placement, node));
  const unused = Object.entries(placement ?? {}).flatMap(([label, values]) =>
    values
      .filter((value) => !permitted.some((node) => isMet([label, [value]], node)))
      .map((value) => ({
        message: `skipped: ${explainNoneFits({ ...placement, [label]: [value] }, known)}`,
        isNamed: reserved.has(label),
      })),
  );
  const absent = permitted
    .filter(({ state }) => state !== 'alive')
    .map(({ name, state }) => ({
      message: `skipped: ${name} is not available (${state})`,
      isNamed: namesNodes(placement),
    }));
  return [...unused, ...absent];
}

function explainUnmet([label, values]: Condition, nodes: readonly LabelledNode[]): string {
  const wanted = formatCondition([label, values]);
  if (reserved.has(label)) {
    const known = nodes.map(({ name, labels }) => (label === 'id' ? `${name} (${labels['id'] ?? 'no ID'})` : name));
    return `no node has ${wanted}; the nodes are ${formatList(known)}`;
  }
  const missing = nodes.filter(({ labels }) => !Object.hasOwn(labels, label)).map(({ name }) => name);
  const others = new Map<string, string[]>();
  for (const { name, labels } of nodes)
    if (Object.hasOwn(labels, label))
      others.set(labels[label] ?? '', [...(others.get(labels[label] ?? '') ?? []), name]);
  const reasons = [
    ...(missing.length === 0 ? [] : [`is missing on ${formatList(missing)}`]),
    ...[...others].map(([value, names]) => `is ${JSON.stringify(value)} on ${formatList(names)}`),
  ];
  return `no node has ${wanted}: it ${shortenList(reasons).join(', and ')}`;
}

/** Formats a condition: `gpu=a100,h100`, or `the label gpu` if the label may have any value. */
const formatCondition = ([label, values]: Condition): string =>
  values.length === 0 ? `the label ${label}` : `${label}=${shortenList(values).join(',')}`;

/** Maximum number of entries that a message lists. */
const listedMax = 10;

/** Replaces the end of a long list with the number of its entries. */
export function shortenList(entries: readonly string[], max = listedMax): readonly string[] {
  if (entries.length <= max) return entries;
  return [...entries.slice(0, max - 1), `${entries.length - max + 1} others`];
}

/** Formats a list: `a, b and c`. A long list ends with the number of the other entries. */
export function formatList(entries: readonly string[], max = listedMax): string {
  const shown = shortenList(entries, max);
  const last = shown.at(-1) ?? '';
  return shown.length < 2 ? last : `${shown.slice(0, -1).join(', ')} and ${last}`;
}
