/*
 * Converts between the value of an option and the text that a person types, on the command line or in the form of the web page. This file
 * contains no schemas, so that the page can import it.
 */
import { type OptionUnit, optionUnits, parseVariables, splitPaths } from './option-units.js';

/** Groups of options in the order in which they are shown, with their headings. */
export const optionGroups = {
  common: 'Common options',
  input: 'Input',
  code: 'Code',
  results: 'Results',
  failures: 'Failures',
  scheduling: 'Scheduling',
  limits: 'Resource limits',
} as const;
export type OptionGroup = keyof typeof optionGroups;

/** Properties that a job must have for an option to take effect. The texts complete the sentence "the option applies only to …". */
export const optionNeeds = {
  items: 'jobs with items',
  reduce: 'scripts that define reduce',
  steps: 'jobs with reduce, gather or main, and commands that run once',
  script: 'Python and JavaScript scripts',
  mapFunction: 'Python and JavaScript scripts that define map',
  python: 'Python scripts',
  command: 'commands and programs with items',
  lines: 'commands and programs whose items are not files',
  processLimits: 'Python scripts, commands and programs',
  repeatable: 'jobs other than commands that run once (das exec)',
  storedFiles: 'scripts, and other jobs that keep their files (--output-dir)',
} as const;
export type OptionNeed = keyof typeof optionNeeds;

/** The metadata of an option. */
export interface OptionMeta {
  /** A rare option shares its flag with others, and is then the flag and a name: `--limit cpu-time`. */
  readonly flag: `--${string}`;
  readonly unit: OptionUnit;
  readonly group: OptionGroup;
  readonly help: string;
  /** Describes the default. */
  readonly fallback: string;
  /** Replaces the placeholder of the unit. */
  readonly placeholder?: string | undefined;
  /** A job without this property is refused if it has the option. */
  readonly needs?: OptionNeed | undefined;
}

/** An option that has a flag. */
export interface OptionField extends OptionMeta {
  /** Position in a submission, such as `limits.memoryBytes`. */
  readonly path: string;
  readonly bounds?: readonly [min: number | null, max: number | null] | undefined;
  /** Permitted numbers, such as `1 to 1000`. */
  readonly range?: string | undefined;
  readonly choices?: readonly string[] | undefined;
}

/** Returns the value of an option from its text, or undefined if the text is not valid. */
export const parseOption = ({ unit, choices }: Pick<OptionField, 'unit' | 'choices'>, text: string): unknown =>
  choices?.includes(text) === false ? undefined : optionUnits[unit].parse(text);

/** Describes the texts that {@link parseOption} accepts. */
export const describeOptionText = ({ unit, choices }: Pick<OptionField, 'unit' | 'choices'>): string =>
  choices?.join(' or ') ?? optionUnits[unit].expected;

/** Returns the flag with a value: `--timeout 5s`, or `--limit cpu-time=5s`. */
export const formatFlag = (flag: string, text: string): string => toFlagWords(flag, text).join(' ');

function toFlagWords(given: string, text: string | undefined): string[] {
  const [flag = '', name] = given.split(' ');
  if (text === undefined) return given.split(' ');
  return [flag, name === undefined ? text : `${name}=${text}`];
}

/** Returns the flag with its placeholder: `--timeout <time>`. */
export const formatOptionUsage = ({ flag, unit, placeholder = optionUnits[unit].placeholder }: OptionField): string =>
  placeholder === '' ? flag : formatFlag(flag, `<${placeholder}>`);

/** Returns the value at a path such as `limits.memoryBytes`. */
export const getOption = (submission: object, path: string): unknown =>
  path.split('.').reduce<unknown>((parent, key) => (parent as Record<string, unknown> | undefined)?.[key], submission);

/** Builds the fields of a submission from paths and their values. */
export function buildOptions(values: Iterable<readonly [path: string, value: unknown]>): Record<string, unknown> {
  const options: Record<string, unknown> = {};
  for (const [path, value] of values) {
    const [key = '', inner] = path.split('.');
    options[key] = inner === undefined ? value : { ...(options[key] as object | undefined), [inner]: value };
  }
  return options;
}

/** Returns the texts of the options of a submission by their paths. */
export function formatOptions(fields: readonly OptionField[], submission: object): Record<string, string> {
  const texts = fields.flatMap(({ path, unit }) => {
    const value = getOption(submission, path);
    const isUnset = value === undefined || (value === false && unit === 'switch');
    return isUnset ? [] : [[path, optionUnits[unit].format(value)] as const];
  });
  return Object.fromEntries(texts);
}

/** Returns the arguments of `das run` that set the options. `texts` is a result of {@link formatOptions}. */
export function toOptionArguments(fields: readonly OptionField[], texts: Readonly<Record<string, string>>): string[] {
  return fields.flatMap(({ path, flag, unit, placeholder }) => {
    const text = texts[path];
    if (text === undefined) return [];
    if (unit === 'variables') return Object.keys(parseVariables(text) ?? {}).flatMap((name) => [flag, name]);
    if (unit === 'switch') return toFlagWords(flag, placeholder?.toUpperCase());
    if (unit === 'paths') return splitPaths(text).flatMap((one) => [flag, one]);
    return unit === 'labels' ? (text.match(/\S+/g) ?? []).flatMap((label) => [flag, label]) : toFlagWords(flag, text);
  });
}

/** Returns the name of an option, which is the last word of its flag without dashes: `timeout`, or `cpu-time`. */
export const getOptionName = ({ flag }: { readonly flag: string }): string => flag.replace(/^--(\w+ )?/, '');
