import { optionGroups } from '@das/contracts';
import { type Command, Option } from 'commander';
import { suggest } from '../completion/command-table.js';
import { toOptionKey } from '../core/options.js';
import { UsageError } from '../core/parse.js';

/** A rare option, which shares its flag with others. */
export interface NamedOption {
  /** The flag, the name and the placeholder, if the option has a value: `--limit cpu-time=<time>`. */
  readonly usage: string;
  readonly text: string;
}

const sharedFlags = [
  ['--limit', 'further limit', optionGroups.limits],
  ['--set', 'rare option', 'Options'],
] as const;

/** Adds `--limit` and `--set`, and lists their names in the help. The command gets each name as if it were a flag of its own. */
export function addNamedOptions(command: Command, all: readonly NamedOption[]): Command {
  for (const [flag, what, heading] of sharedFlags) {
    const rows = all.flatMap(({ usage, text }) =>
      usage.startsWith(`${flag} `) ? { term: usage.slice(flag.length + 1), text } : [],
    );
    if (rows.length === 0) continue;
    const names = rows.map(({ term }) => term.replace(/<.*/, ''));
    const option = new Option(`${flag} <name=value>`, `${what} from the list below; can be repeated`);
    command
      .addOption(suggest(option.helpGroup(`${heading}:`), names))
      .on(`option:${option.name()}`, (word: string) =>
        command.setOptionValue(...parseNamed(command, flag, word, names, all)),
      )
      .addHelpText('after', () => formatNames(command, `Names for ${flag}:`, rows));
  }
  return command;
}

/** Returns the key and the value. `names` end with `=` if they take a value. @throws UsageError. */
function parseNamed(
  command: Command,
  flag: string,
  word: string,
  names: string[],
  all: readonly NamedOption[],
): [string, string | true] {
  const [name = '', value] = word.split(/=(.*)/s);
  if (names.includes(value === undefined ? name : `${name}=`)) return [toOptionKey(`--${name}`), value ?? true];
  const expected = all.find(({ usage }) => usage.split(/[ =]/)[1] === name)?.usage;
  const hint = command.options.some(({ long }) => long === `--${name}`) ? `use --${name}` : undefined;
  throw new UsageError(`${flag} does not accept ${JSON.stringify(word)}`, {
    field: flag,
    expected: expected ?? `one of ${names.join(', ')}`,
    hint,
  });
}

function formatNames(command: Command, heading: string, rows: readonly { term: string; text: string }[]): string {
  const help = command.createHelp();
  const width = Math.max(...rows.map(({ term }) => term.length));
  return ['', heading, ...rows.map(({ term, text }) => help.formatItem(term, width, text, help))].join('\n');
}
