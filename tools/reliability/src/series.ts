import { formatSample } from './checks.js';

/**
 * Returns the inputs that have started again without a reason. A run without `--resume` permits one further start of its items. Any other
 * one needs a note after the previous start, which names the item as interrupted.
 */
function listRepeated(events: string): string[] {
  const started = new Set<string>();
  const asked = new Set<string>();
  const unexplained = new Set<string>();
  const named = new Set<string>();
  // The part before each `$` belongs to one command.
  for (const command of events.split(/^\$ /m))
    for (const line of command.split('\n')) {
      const [word, ...names] = line.split(' ');
      if (word === 'asks' && !/^refused$/m.test(command)) for (const name of names) asked.add(name);
      const [name] = word === 'start' ? names : [];
      if (name !== undefined) {
        const isAsked = asked.delete(name);
        const isNamed = named.delete(name);
        if (started.has(name) && !isAsked && !isNamed) unexplained.add(name);
        started.add(name);
      }
      // The note can follow the start that it explains.
      for (const one of listNamed(line)) if (!unexplained.delete(one)) named.add(one);
    }
  return [...unexplained];
}

const listNamed = (text: string): string[] =>
  text.match(/(?<=item \d+ was interrupted(?: and runs again)?: )\S+/g) ?? [];

/**
 * Checks a series of jobs whose items pack their input, or put a `+` before its text. An input contains its name. Returns the violations.
 * @param events The notes of `das` between these lines: `$ COMMAND`, `start NAME JOB`, `asks NAME…` of a run without `--resume`, and `refused`.
 * @param files The texts of the inputs and archives by their names.
 */
export function checkSeries(
  inputs: readonly string[],
  events: string,
  files: Readonly<Record<string, string>>,
): string[] {
  const isProcessed = (name: string) => files[name]?.startsWith('+') ?? `${name}.gz` in files;
  // A fault can come between the removal of an input and the end of its item.
  const isLost = (name: string) => (files[`${name}.gz`] ?? name) !== name && !listNamed(events).includes(name);
  return Object.entries({
    'were not processed': inputs.filter((name) => !isProcessed(name)),
    'were repeated silently': listRepeated(events),
    'have an empty archive': inputs.filter(isLost),
  }).flatMap(([what, names]) => (names.length === 0 ? [] : `${names.length} inputs ${what}: ${formatSample(names)}`));
}
