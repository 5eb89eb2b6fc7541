import {
  type JobChanges,
  type JobView,
  changeableFields,
  formatOptions,
  getOptionName,
  optionFields,
} from '@das/contracts';
import type { FieldFlag } from './cli-errors.js';
import { parseOptionText } from './options.js';
import { UsageError } from './parse.js';

/** The names that `das job set` uses for the fields of the REST API. */
export const changeNames: readonly FieldFlag[] = changeableFields.map((field) => ({
  path: field.path,
  flag: getOptionName(field),
}));
const names = changeNames.map(({ flag }) => flag).join(', ');

/** Parses the words NAME=VALUE of `das job set`. The cluster checks the ranges of the values. @throws UsageError. */
export function parseChanges(job: string, words: readonly string[]): JobChanges {
  const changes = new Map<string, unknown>();
  for (const word of words) {
    const [name = '', text] = word.split(/=(.*)/s);
    if (text === undefined)
      throw new UsageError(`${JSON.stringify(word)} has no value`, {
        expected: 'NAME=VALUE, e.g. priority=200',
        ...suggestPause(job, word),
      });
    const field = changeableFields.find((one) => getOptionName(one) === name);
    if (field === undefined) throw createNameError(job, name);
    if (changes.has(field.path)) throw new UsageError(`${name} is given twice`);
    const isDefault = text === 'none' || text === field.fallback;
    changes.set(field.path, isDefault ? null : parseOptionText(field, text, name));
  }
  return Object.fromEntries(changes);
}

/** Returns a hint for people who expect the word pause or resume. For other words, the object is empty. */
const suggestPause = (job: string, word: string): { hint?: string } =>
  /^(pause|resume)d?$/.test(word) ? { hint: `run \`das job pause ${job}\` or \`das job resume ${job}\`` } : {};

function createNameError(job: string, name: string): UsageError {
  const expected = `one of ${names}`;
  const flag = optionFields.find((field) => getOptionName(field) === name)?.flag;
  if (flag === undefined)
    return new UsageError(`${JSON.stringify(name)} is not an option that das job set knows`, {
      expected,
      ...suggestPause(job, name),
    });
  const hint = `das cancel ${job}, and then das retry ${job} with ${flag}, keeps the finished items and runs the others with this option`;
  return new UsageError(`${name} cannot change while a job runs`, { expected, hint });
}

/** Returns the options of a job that can change, as words for `das job set`. Returns undefined if they can no longer change. */
export function formatChangeable({ options }: JobView): string | undefined {
  if (options === undefined) return undefined;
  const texts = formatOptions(changeableFields, { ...options, tolerate: options.tolerate || undefined });
  const given = changeableFields.filter(({ path }) => path in texts);
  return given.map((field) => `${getOptionName(field)}=${texts[field.path]}`).join(' ');
}

/** The help of `das job set` that follows its options. */
export const changesHelp = `
Names:
${changeableFields.map((field) => `  ${getOptionName(field).padEnd(12)} ${field.help}`).join('\n')}

The value none removes a limit. A value for jobs also resumes a paused job.
Work that a node has already received finishes with the old options.

Example: das job set last priority=200 jobs=8 rate=50/s`;
