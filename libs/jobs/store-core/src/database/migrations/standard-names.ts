/* Replaces the private words of 0.1.0 and 0.2.0 in columns and in stored JSON (ADR 152). */
import { tryOr } from '@das/kernel';
import type { Migration, RunStatement } from '../migration.js';

type Json = Record<string, unknown>;

const newCodes = new Map([
  ['COPY_NEEDED', 'REMOTE_NEEDED'],
  ['COPY_REFUSED', 'REMOTE_REFUSED'],
  ['COPY_FAILED', 'REMOTE_FAILED'],
]);

const newFits = new Map([
  ['inPlace', 'local'],
  ['needsCopy', 'needsRemote'],
  ['coldCopy', 'coldRemote'],
  ['warmCopy', 'warmRemote'],
]);

/** The rows that are in memory at once. The specification of a job can have a megabyte. */
const batchRows = 100;

/** A column with JSON, and what changes in it. */
interface Conversion {
  readonly table: string;
  readonly column: string;
  /** Only rows that match this regular expression are read. The data of users can match too, so `convert` decides by the structure. */
  readonly pattern: string;
  /** Changes the parsed value in place. */
  readonly convert: (value: Json) => void;
}

const conversions: readonly Conversion[] = [
  { table: 'jobs', column: 'spec', pattern: 'mayCopy|secondAttempts', convert: convertSpec },
  { table: 'jobs', column: 'failure', pattern: 'COPY_', convert: convertFailures },
  { table: 'parts', column: 'failure', pattern: 'COPY_', convert: convertFailures },
  { table: 'events', column: 'event', pattern: 'COPY_', convert: (event) => convertFailures(event['failure']) },
  {
    table: 'job_nodes',
    column: 'fit',
    pattern: 'inPlace|Copy',
    convert: (saved) => replaceValue(saved['fit'], 'kind', newFits),
  },
];

export const standardNames: Migration = {
  name: 'StandardNames_1799020800000',
  needsStop: true,
  statements: [
    'alter table open_parts rename column had_second to had_speculative_attempt',
    'alter table open_parts rename column last_copy to last_remote_use',
  ],
  convertRows: async (run) => {
    for (const conversion of conversions) await convertColumn(run, conversion);
  },
};

const isObject = (value: unknown): value is Json => typeof value === 'object' && value !== null;

function convertSpec(spec: Json): void {
  renameField(spec['workspace'], 'mayCopy', 'mayRunRemotely');
  renameField(spec['options'], 'secondAttempts', 'speculativeAttempts');
}

/** A part stores one failure, or the list of the failures of its items. */
function convertFailures(stored: unknown): void {
  for (const failure of [stored].flat()) replaceValue(failure, 'code', newCodes);
}

function renameField(holder: unknown, oldName: string, newName: string): void {
  if (!isObject(holder) || !(oldName in holder)) return;
  holder[newName] = holder[oldName];
  delete holder[oldName];
}

function replaceValue(holder: unknown, field: string, replacements: ReadonlyMap<unknown, string>): void {
  if (isObject(holder) && replacements.has(holder[field])) holder[field] = replacements.get(holder[field]);
}

/**
 * Postgres cannot decode JSON that contains `\u0000`, which the parameters of a job may. So the rows pass through this process. The cursor
 * does not see the changed rows again. A damaged row stays as it is, and its job is listed as unreadable, as before.
 */
async function convertColumn(run: RunStatement, { table, column, pattern, convert }: Conversion): Promise<void> {
  // Without other writers, the `ctid` of a row stays valid until its update.
  await run(`lock table ${table} in exclusive mode`);
  await run(`declare old_rows cursor for select ctid, ${column} as text from ${table} where ${column} ~ '${pattern}'`);
  for (;;) {
    const rows = (await run(`fetch ${batchRows} from old_rows`)) as { ctid: string; text: string }[];
    if (rows.length === 0) break;
    for (const { ctid, text } of rows) {
      const value = tryOr((): unknown => JSON.parse(text), undefined);
      if (!isObject(value)) continue;
      convert(value);
      await run(`update ${table} set ${column} = $1 where ctid = $2`, [JSON.stringify(value), ctid]);
    }
  }
  await run('close old_rows');
}
