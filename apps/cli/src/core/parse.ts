import { type Language, detectLanguage, languages, optionUnits, findLanguage, listExtensions } from '@das/contracts';
import { parseTypedValue } from '@das/input';
import { UsageError, createValueError } from '@das/kernel';

export { UsageError };

/** Parses a range `A:B`, which contains the integers A to B-1, or `A..B`, which also contains B. @throws UsageError. */
export function parseRange(text: string): [number, number] {
  const match = /^(-?\d{1,15})(:|\.\.)(-?\d{1,15})$/.exec(text.trim());
  const from = Number(match?.[1]);
  const to = Number(match?.[3]);
  if (!match || from > to) {
    throw createValueError(
      text,
      'a range',
      '--range',
      'A:B with A <= B, for the integers A to B-1, e.g. 0:1000; A..B includes B',
    );
  }
  return [from, match[2] === ':' ? to : to + 1];
}

/** Parses a duration such as `30d`, and returns it in ms. @throws UsageError. */
export function parseDuration(text: string, field: string): number {
  const ms = optionUnits.duration.parse(text);
  if (typeof ms === 'number') return ms;
  throw createValueError(text, optionUnits.duration.noun, field, optionUnits.duration.expected);
}

/** Parses `k=v` pairs. A value that is not valid JSON becomes a text. Numbers keep all their digits. @throws UsageError. */
export function parseParams(pairs: readonly string[]): Record<string, unknown> {
  const params: Record<string, unknown> = {};
  for (const pair of pairs) {
    const at = pair.indexOf('=');
    if (at < 1) throw createValueError(pair, 'a parameter', '--param', 'name=value, or @FILE');
    params[pair.slice(0, at)] = parseTypedValue(pair.slice(at + 1));
  }
  return params;
}

/** Parses a file of parameters, or the object of another flag. @throws UsageError if the text is not a JSON object. */
export function parseParamsFile(text: string, file: string, flag = '--param'): Record<string, unknown> {
  const value = parseTypedValue(text);
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value as Record<string, unknown>;
  throw new UsageError(`${file} is not a JSON object`, {
    field: flag,
    expected: 'one JSON object, e.g. {"url": "http://…"}',
  });
}

/** The options that end a node. */
export interface LifetimeOptions {
  readonly idleExit?: string | undefined;
  readonly timeLimit?: string | undefined;
  readonly drainTime?: string | undefined;
}

/** All values are in ms. The last two count from the start of the node. */
export interface Lifetime {
  readonly idleMs: number | undefined;
  readonly drainAfterMs: number | undefined;
  readonly stopAfterMs: number | undefined;
}

/** An allocator needs this time to notice that a job does not fit an idle node (ms). */
const durationMsMin = 10_000;
/** Time that a node needs to stop on a busy machine (ms). */
const stopMs = 15_000;

/** Returns when a node ends. `leftMs` is the time limit of its allocation. @throws UsageError. */
export function planLifetime({ idleExit, timeLimit, drainTime }: LifetimeOptions, leftMs?: number): Lifetime {
  const idleMs = idleExit === undefined ? undefined : parseLongDuration(idleExit, '--idle-exit');
  const limitMs = timeLimit === undefined ? leftMs : parseLongDuration(timeLimit, '--time-limit');
  const drainMs = drainTime === undefined ? undefined : parseDuration(drainTime, '--drain-time');
  if (drainMs !== undefined && !(drainMs < (limitMs ?? 0)))
    throw new UsageError('--drain-time must be shorter than the time limit', { hint: 'set a longer --time-limit' });
  if (limitMs === undefined) return { idleMs, drainAfterMs: undefined, stopAfterMs: undefined };
  const drainAfterMs = Math.round(limitMs - (drainMs ?? limitMs / 10));
  return { idleMs, drainAfterMs, stopAfterMs: limitMs - Math.min(stopMs, limitMs / 20) };
}

function parseLongDuration(text: string, field: string): number {
  const ms = parseDuration(text, field);
  if (ms >= durationMsMin) return ms;
  throw new UsageError(`${text} is too short`, { field, expected: `at least ${durationMsMin / 1_000}s` });
}

/**
 * Returns the language of a script. This is `given`, or if it is undefined, the language of the file extension.
 * @throws UsageError if the language is unknown.
 */
export function resolveLanguage(script: string, given: string | undefined): Language {
  if (given !== undefined) {
    const known = findLanguage(given);
    if (known !== undefined) return known;
    throw new UsageError(`unknown language ${JSON.stringify(given)}`, {
      field: '--set language',
      expected: languages.join(', '),
    });
  }
  const detected = detectLanguage(script);
  if (detected !== undefined) return detected;
  throw new UsageError(`cannot detect the language of ${script}`, {
    field: 'SCRIPT',
    expected: `a file with one of the extensions ${listExtensions().join(', ')}`,
    hint: `or specify the language: --set language=${languages.join('|')}`,
  });
}

/** Matches the names of binary formats. Their programs could not open a file with lines of text. */
const unsupported =
  /\.(?:(?:parquet|xlsx)\.gz|(?:xls[mb]?|ods|pq|arrow|feather|avro|orc|h5|hdf5|np[yz]|pkl|pickle|rds|rdata|mat|db|sqlite3?|duckdb|zip|7z|tar|tgz|zst|bz2|xz|lz4)(?:\.gz)?)$/i;

/** Returns what the name of an output file requests. Without `table`, the file gets the lines of the result. @throws UsageError. */
export function parseOutputName(output = '') {
  const [extension] = unsupported.exec(output) ?? [];
  if (extension !== undefined)
    throw new UsageError(`das cannot write ${extension} files`, {
      field: '--output',
      expected: 'a table (.csv, .tsv, .xlsx, .parquet) or lines (.jsonl, .txt); add .gz to compress text',
    });
  const name = output.toLowerCase().replace(/\.gz$/, '');
  const table = (['csv', 'tsv', 'xlsx', 'parquet'] as const).find((format) => name.endsWith(`.${format}`));
  return { table, isGzip: /\.gz$/i.test(output) };
}

/** Returns the first flag that has a value. */
export const findGiven = (flags: Readonly<Record<string, unknown>>): string | undefined =>
  Object.keys(flags).find((flag) => flags[flag] !== undefined);
