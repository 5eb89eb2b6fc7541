import { formatShellWords } from '@das/kernel';
import { type WorkspaceManifest, listNamedVariables } from '@das/local-workspaces';

type Job = Pick<
  WorkspaceManifest,
  'folder' | 'code' | 'codeFolder' | 'shellText' | 'params' | 'series' | 'grants' | 'variables'
>;

/** A longer line is of no use in a terminal. */
const itemsMax = 200;

/** Returns the words of the command, or undefined if a new job would run it differently for the same item. */
function listCommandWords({
  code: { command, filename },
  codeFolder,
  shellText = '',
  params,
}: Job): string[] | undefined {
  if (command?.values === undefined || Object.keys(params).length > 0) return undefined;
  const { count: _, fields: __, ...options } = command.values;
  const words = { shell: [shellText], words: command.words, file: [`${codeFolder}/${filename}`, ...command.words] }[
    command.run
  ];
  const hasOptions = Object.values(options).some(Boolean);
  // Without a placeholder, the command reads its item from standard input.
  const isRepeatable =
    words.some((word) => word.includes('{')) && !words.some((word) => /\{#\}|PARALLEL_SEQ/.test(word));
  return isRepeatable && !hasOptions ? [...words] : undefined;
}

/** Returns the lists `::: a b :::+ 1 2` for items of `count` values, or undefined if they cannot be written in this way. */
function listItemWords(items: readonly unknown[], count = 0): string[] | undefined {
  const rows = items.map((item) => (count === 1 ? [item] : item));
  const isWord = (value: unknown): boolean =>
    Number.isSafeInteger(value) || (typeof value === 'string' && !/^:::|[\p{Cc}\p{Cs}]/u.test(value));
  const isRow = (row: unknown): row is unknown[] => Array.isArray(row) && row.length === count && row.every(isWord);
  if (count === 0 || items.length > itemsMax || !rows.every(isRow)) return undefined;
  return Array.from({ length: count }, (_, at) => [
    at === 0 ? ':::' : ':::+',
    ...rows.map((row) => String(row[at])),
  ]).flat();
}

/**
 * Returns a line of the shell that runs the command of a job for some of its items, or undefined if no simple line does that. The line
 * stops if a variable of the command, or one of the `required` paths, is missing. `cwd` is the folder of the person.
 */
export function formatRerunLine(
  job: Job,
  items: readonly unknown[],
  cwd: string,
  required: readonly string[] = [],
): string | undefined {
  const command = listCommandWords(job);
  const lists = listItemWords(items, job.code.command?.values?.count);
  if (command === undefined || lists === undefined) return undefined;
  const named = [...listNamedVariables(job)].filter((name) => /^\w+$/.test(name) && job.variables[name]);
  const flags = job.grants.variables.flatMap((name) => ['--env', name]);
  // The new result must belong to the series of the log.
  if (job.series?.log !== undefined) flags.push('--joblog', `+${job.series.log}`);
  const run = [
    ...named.map((name) => `${name}="\${${name}:?}"`),
    formatShellWords(['das', 'run', ...flags, ...command, ...lists]),
  ];
  const before = [...(cwd === job.folder ? [] : [['cd', job.folder]]), ...required.map((path) => ['ls', '-d', path])];
  return [...before.map((words) => formatShellWords(words)), run.join(' ')].join(' && ');
}
