import {
  type OptionField,
  buildOptions,
  describeOptionText,
  getOptionName,
  optionFields,
  optionUnits,
  parseOption,
} from '@das/contracts';
import { createValueError } from './parse.js';
import { type PlacementOptions, parsePlacement } from './placement.js';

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
export function parseJobOptions(
  options: PlacementOptions,
  fields: readonly Field[] = optionFields,
): Record<string, unknown> {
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
