import {
  type OptionField,
  type Placement,
  buildOptions,
  describeOptionText,
  getOptionName,
  optionFields,
  optionUnits,
  parseOption,
} from '@das/contracts';
import { createValueError } from '@das/kernel';
import { UsageError } from './parse.js';

type Field = Pick<OptionField, 'path' | 'flag' | 'unit' | 'choices'>;

/** Parses the text of an option. Errors call the option `name`. @throws UsageError. */
export function parseOptionText(field: Omit<Field, 'path'>, text: string, name: string = field.flag): unknown {
  const value = parseOption(field, text);
  if (value === undefined) throw createValueError(text, optionUnits[field.unit].noun, name, describeOptionText(field));
  return value;
}

/** Returns the key under which the parser of the command line stores a flag: `cpuTime` for `--limit cpu-time`. */
export const toOptionKey = (flag: string): string =>
  getOptionName({ flag }).replaceAll(/-(.)/g, (_, letter: string) => letter.toUpperCase());

/** Returns the value that the parser of the command line has stored for a flag. */
export const getFlagValue = (options: object, flag: string): unknown =>
  (options as Record<string, unknown>)[toOptionKey(flag)];

/** Returns the fields of a submission that the flags of a job's options set. The cluster checks their ranges. @throws UsageError. */
export function parseJobOptions(options: object, fields: readonly Field[] = optionFields): Record<string, unknown> {
  const values = fields.flatMap((field) => {
    // Variables also come from files and from the environment, so `readVariables` reads them.
    if (field.unit === 'variables') return [];
    // Paths depend on the working directory, so `resolveFolders` reads them.
    if (field.unit === 'paths') return [];
    const text = getFlagValue(options, field.flag) as string | undefined;
    const value =
      field.unit === 'labels' ? parsePlacement(options) : text === undefined ? undefined : parseOptionText(field, text);
    return value === undefined ? [] : [[field.path, value] as const];
  });
  return buildOptions(values);
}

/** Flags that `das exec` does not offer: it returns no files, and `--timeout` replaces the other one. */
const omittedByExec = ['--output-dir', '--set progress-timeout'];
/** The options of a job that apply to a command that runs once. */
export const execFields = optionFields.filter(
  ({ flag, needs }) => [undefined, 'steps'].includes(needs) && !omittedByExec.includes(flag),
);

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
