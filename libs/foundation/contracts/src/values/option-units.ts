/* The units of options, each with the texts that it accepts. This file contains no schemas, so that the page can import it. */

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
export function parseVariables(text: string): Record<string, string | null> | undefined {
  const lines = text.split('\n').filter((line) => line.trim() !== '');
  const pairs = lines
    .map((line) => line.split(/=(.*)/s))
    .map(([name = '', value = null]) => [name.trim(), value] as const);
  return pairs.every(([name]) => /^\w+$/.test(name)) ? Object.fromEntries(pairs) : undefined;
}

/** Only a comma before a slash separates two paths, because names can contain commas and spaces. */
export const splitPaths = (text: string): string[] => text.trim().split(/,\s*(?=\/)/);

export const perNodePattern = /^(max|[1-9]\d{0,5}\/node|[+-]\d{1,6}|\d{1,6}(\.\d{1,6})?%)$/;

export const haltPattern = /^(now|soon)(,fail=([1-9]\d{0,8}|[1-9]\d?%|100%))?$/;

type QuotaFields = Readonly<Record<string, string | number | undefined>>;

/** Only a space after a limit separates two quotas, because a key can contain spaces. */
const splitQuotas = (text: string): string[] =>
  text
    .trim()
    .split(/\n|(?<=, ?(?:rate|concurrency)=[\w/]{1,16}) /)
    .map((one) => one.trim());

function parseQuota(text: string): QuotaFields | undefined {
  const [key = '', ...pairs] = text.split(/,\s*(?=\w+=)/);
  const { rate, concurrency } = Object.fromEntries(pairs.map((pair) => pair.split(/=(.*)/s))) as Partial<
    Record<string, string>
  >;
  const values = { rate: rate && parseRate(rate), concurrency: concurrency && parseCount(concurrency) };
  const given = Object.entries(values).filter(([, value]) => value);
  const isValid = key !== '' && !key.includes('=') && given.length === pairs.length;
  return isValid ? { key, ...Object.fromEntries(given) } : undefined;
}

function parseQuotas(text: string): QuotaFields[] | undefined {
  const quotas = splitQuotas(text).map(parseQuota);
  return quotas.every((quota) => quota !== undefined) ? quotas : undefined;
}

const formatQuota = ({ key, ...values }: QuotaFields): string =>
  [key, ...Object.entries(values).map(([name, value]) => `${name}=${value}`)].join(',');

const parseRate = (text: string): string | undefined => /^[1-9]\d*\/[smh]$/.exec(text.trim())?.[0];

/** Accepts the usual spellings of ISO 8601. A time without an offset is ambiguous, because the cluster can be in another time zone. */
function parseTime(text: string): string | undefined {
  const pattern = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d)(:\d\d(?:\.\d+)?)? ?(?:Z|UTC|([+-]\d\d):?(\d\d)?)$/;
  const [, day, time, seconds = ':00', hours, minutes = '00'] = pattern.exec(text.trim().toUpperCase()) ?? [];
  return day && `${day}T${time}${seconds}${hours === undefined ? 'Z' : `${hours}:${minutes}`}`;
}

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
    parse: parseRate,
    format: String,
  },
  quotas: {
    placeholder: 'key,limits',
    noun: 'a quota',
    expected: 'a key with its limits, like stripe,rate=25/s or db,concurrency=5',
    parse: parseQuotas,
    format: (quotas: readonly QuotaFields[]) => quotas.map(formatQuota).join('\n'),
  },
  time: {
    placeholder: 'date',
    noun: 'a time',
    expected: 'a date and a time with Z or an offset, e.g. 2030-01-31T09:00+01:00',
    parse: parseTime,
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
