/*
 * Converts between the value of an option and the text that a person types, on the command line or in the form of the web page. This file
 * contains no schemas, so that the page can import it.
 */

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
  python: 'Python scripts',
  command: 'commands and programs with items',
  lines: 'commands and programs whose items are not files',
  processLimits: 'Python scripts, commands and programs',
  repeatable: 'jobs other than commands that run once (das exec)',
  storedFiles: 'scripts, and other jobs that keep their files (--output-dir)',
} as const;
export type OptionNeed = keyof typeof optionNeeds;

interface Unit {
  /** Name of the value in the help: `--timeout <time>`. */
  readonly placeholder: string;
  /** Completes the sentence "VALUE is not …". */
  readonly noun: string;
  readonly expected: string;
  /** Returns undefined if the text is not valid. */
  parse(text: string): unknown;
  format(value: unknown): string;
}

/** Returns the conversions for a number with a suffix. `factors` lists the suffixes from the largest to the smallest. */
function scale(factors: Readonly<Record<string, number>>, split: (text: string) => (string | undefined)[]) {
  return {
    parse(text: string): number | undefined {
      const [number, suffix = ''] = split(text.trim());
      return number === undefined ? undefined : Math.round(Number(number) * (factors[suffix] ?? 1));
    },
    format(value: number): string {
      const [suffix = '', factor = 1] = Object.entries(factors).find(([, one]) => value > 0 && value % one === 0) ?? [];
      return `${value / factor}${suffix}`;
    },
  };
}

const parseCount = (text: string): number | undefined => (/^\d{1,15}$/.test(text.trim()) ? Number(text) : undefined);

function parseLabels(text: string): Record<string, string[]> | undefined {
  const conditions = text.replaceAll(/,\s+/g, ',').trim().split(/\s+/);
  const pairs = conditions.map((condition) => condition.split(/=(.*)/s));
  const labels = Object.fromEntries(pairs.map(([name = '', values]) => [name, values?.split(',') ?? []]));
  const hasGap = Object.entries(labels).flat(2).includes('');
  return Object.keys(labels).length === pairs.length && !hasGap ? labels : undefined;
}

const formatLabels = (labels: Readonly<Record<string, readonly string[]>>): string =>
  Object.entries(labels)
    .map(([name, values]) => (values.length === 0 ? name : `${name}=${values.join(',')}`))
    .join(' ');

/** A name without a value gets null, which stands for the value of an earlier job. */
function parseVariables(text: string): Record<string, string | null> | undefined {
  const lines = text.split('\n').filter((line) => line.trim() !== '');
  const pairs = lines
    .map((line) => line.split(/=(.*)/s))
    .map(([name = '', value = null]) => [name.trim(), value] as const);
  return pairs.every(([name]) => /^\w+$/.test(name)) ? Object.fromEntries(pairs) : undefined;
}

/** Only a comma before a slash separates two paths, because names can contain commas and spaces. */
const splitPaths = (text: string): string[] => text.trim().split(/,\s*(?=\/)/);

export const perNodePattern = /^(max|[1-9]\d{0,5}\/node|[+-]\d{1,6}|\d{1,6}(\.\d{1,6})?%)$/;

export const haltPattern = /^(now|soon)(,fail=([1-9]\d{0,8}|[1-9]\d?%|100%))?$/;

const toggleValues = new Map(Object.entries({ on: true, off: false }));

const units = {
  /** An option without a value. Every text turns it on. */
  switch: { placeholder: '', noun: 'valid', expected: 'no value', parse: () => true, format: String },
  /** A switch whose default depends on the job. */
  toggle: {
    placeholder: 'on|off',
    noun: 'valid',
    expected: 'on or off',
    parse: (text) => toggleValues.get(text.trim()),
    format: (isOn: boolean) => (isOn ? 'on' : 'off'),
  },
  text: { placeholder: 'text', noun: 'valid', expected: 'a text', parse: (text) => text, format: String },
  count: { placeholder: 'n', noun: 'valid', expected: 'a whole number', parse: parseCount, format: String },
  /** Milliseconds. A number without a suffix means seconds. */
  duration: {
    placeholder: 'time',
    noun: 'a duration',
    expected: 'a number with the unit ms, s, m, h or d, e.g. 10s',
    ...scale({ d: 86_400_000, h: 3_600_000, m: 60_000, s: 1_000, ms: 1 }, (text) => {
      const [, number, suffix = 's'] = /^(\d+(?:\.\d+)?)(ms|[smhd])?$/.exec(text) ?? [];
      return [number, suffix];
    }),
  },
  /** Bytes. K is 1024. */
  size: {
    placeholder: 'size',
    noun: 'a size',
    expected: 'a number of bytes, optionally with K, M, G or T, e.g. 512M',
    ...scale(
      { T: 2 ** 40, G: 2 ** 30, M: 2 ** 20, K: 2 ** 10 },
      (text) => /^(\d+(?:\.\d+)?)([KMGT]?)(?:I?B)?$/.exec(text.toUpperCase())?.slice(1) ?? [],
    ),
  },
  share: {
    placeholder: 'share',
    noun: 'valid',
    expected: 'a share like 5%, or a number of items',
    parse(text) {
      const percent = /^(\d{1,3}(?:\.\d+)?) ?%$/.exec(text.trim())?.[1];
      return Number(percent) <= 100 ? `${percent}%` : parseCount(text);
    },
    format: String,
  },
  /** As in GNU parallel, 0 stands for as many as possible. */
  jobs: {
    placeholder: 'n',
    noun: 'valid',
    expected: 'a number for the whole job, or 4/node, 50%, +2, -1 or 0 for each node',
    parse: (text) => (parseCount(text) === 0 ? 'max' : (parseCount(text) ?? perNodePattern.exec(text.trim())?.[0])),
    format: String,
  },
  halt: {
    placeholder: 'when',
    noun: 'valid',
    expected: 'now or soon, optionally with ,fail=N or ,fail=N%',
    parse: (text) => haltPattern.exec(text.trim())?.[0],
    format: String,
  },
  rate: {
    placeholder: 'rate',
    noun: 'a rate',
    expected: 'a whole number from 1 with /s, /m or /h, e.g. 100/s',
    parse: (text) => /^[1-9]\d*\/[smh]$/.exec(text.trim())?.[0],
    format: String,
  },
  labels: {
    placeholder: 'label[=values]',
    noun: 'valid',
    expected: 'K=V, K=V1,V2 or K, each label once',
    parse: parseLabels,
    format: formatLabels,
  },
  /** The values are secrets, so the formatted text contains only the names. */
  variables: {
    placeholder: 'name[=value]',
    noun: 'valid',
    expected: 'NAME=VALUE on each line, or NAME to keep the value of the cloned job',
    parse: parseVariables,
    format: (variables: object) => Object.keys(variables).join('\n'),
  },
  paths: {
    placeholder: 'dir',
    noun: 'valid',
    expected: 'absolute paths, separated by commas',
    parse: (text) => (text.trim().startsWith('/') ? splitPaths(text) : undefined),
    format: (paths) => [paths].flat().join(', '),
  },
} satisfies Record<string, Unit>;
export type OptionUnit = keyof typeof units;
export const optionUnits: Readonly<Record<OptionUnit, Unit>> = units;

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
