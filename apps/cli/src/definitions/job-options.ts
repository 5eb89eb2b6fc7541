import {
  type OptionField,
  type OptionGroup,
  formatOptionUsage,
  optionFields,
  optionGroups,
  scriptLanguages,
} from '@das/contracts';
import { inputFormats } from '@das/input';
import { type Command, Option } from 'commander';
import { parseOptionText, toOptionKey } from '../core/options.js';
import { UsageError } from '../core/parse.js';
import { suggest } from './command-tree.js';

/** Collects the values of an option that can be repeated. */
export const collect = (value: string, before: readonly string[] = []): string[] => [...before, value];

/** The description of a flag, with the function that parses its value, and the values that a shell offers. */
type Flag =
  | string
  | readonly [
      text: string,
      parse: typeof collect | typeof parseHeader | undefined,
      choices?: readonly string[] | undefined,
    ];

/** Flags that the command line handles itself, by group and usage. All other flags come from `jobOptionsSchema`. */
type Flags = { readonly [Group in OptionGroup]?: Readonly<Record<string, Flag>> };

const parseHeader = (text: string): unknown => parseOptionText({ flag: '--header', unit: 'toggle' }, text);

/** Flags of all commands that submit a job. */
const nodeFlags: Flags = {
  common: {
    '--sandbox': 'give the items only what you send (default: your folder, programs and variables)',
  },
  code: {
    '--no-sandbox': 'run with your files and programs, even if the cluster prefers a sandbox',
  },
  scheduling: { '--node <names>': 'nodes that may run the job: names or IDs, separated by commas (default: all)' },
};

/** Flags that describe the items of a job. */
export const inputFlags: Flags = {
  common: {
    '--input <files...>': 'files or quoted patterns that contain the items, or - (default: standard input)',
    '--files <paths...>': 'files, folders or quoted patterns; each file is an item; - reads names from standard input',
    '--range <a:b>': 'the integers a to b-1 as items; a..b includes b',
  },
  input: {
    '--grid <name=values>': [
      'values of a field, as a,b,c or 1..3 or 0:1:0.25; repeat it for all combinations',
      collect,
    ],
    '--format <format>': [
      'how the files contain the items: ndjson, json (one array), csv or lines (default: auto)',
      undefined,
      inputFormats,
    ],
    '--colsep <char>': 'character between the fields of a table, or tab (default: detected)',
    '--header <on|off>': [
      'whether the first row of a table names the columns; with off, each item is a list (default: detected)',
      parseHeader,
      ['on', 'off'],
    ],
    '--set skip-rows=<n>': 'number of lines or rows above a table, such as a title',
    '--set sheet=<name>': 'sheet of an .xlsx file (default: the only one with data)',
    '--encoding <name>': 'encoding of the input, such as windows-1252 or shift_jis (default: UTF-8)',
  },
};

/** Descriptions of flags that `das results` also has. */
export const outputHelp =
  'file for the complete result; .csv, .tsv, .xlsx and .parquet get a table, .gz compresses (default: -, standard output)';
export const unorderedHelp =
  'like --follow, but print {"item":…,"value":…} or {"item":…,"error":…} as soon as an item is done';
export const quietHelp = 'hide the standard error of the job, and the report of a success';
export const rawCellsHelp =
  "for programs: in .csv and .tsv, put no ' before a text that a spreadsheet would run as a formula";
export const withItemsHelp = 'write each result with the fields of its item';

/** Flags for the code, the parameters and the result of a job. */
export const scriptFlags: Flags = {
  common: {
    '--param <k=v>': ['parameter of the script, as JSON or text; @FILE reads a JSON object; can be repeated', collect],
    '--include <path>': [
      'file, folder or quoted pattern that other machines may read, or with PATH:rw change; a sandbox gets it read-only, from below the folder of the script or command; can be repeated',
      collect,
    ],
    '-o, --output <file>': outputHelp,
    '-S, --sshlogin <hosts>': [
      'also run items on these machines, which need only SSH: [SLOTS/][USER@]HOST[:PORT], separated by commas; 0/: keeps items off this machine; the variable DAS_SSH_SETUP has a line that their shell runs first, such as conda activate ml; can be repeated',
      collect,
    ],
  },
  scheduling: {
    '--sshloginfile <file>': ['like -S, with one host in each line; can be repeated', collect],
    '--host-programs':
      'let SSH hosts run a command with their own programs, on a copy of your project; results can differ, because versions and settings do, and large or private files stay here',
  },
  results: {
    '--with-items': withItemsHelp,
    '--raw-cells': rawCellsHelp,
    '-f, --follow':
      'print provisional results in order as soon as they exist, and run the lines of a pipe as they arrive',
    '--unordered': unorderedHelp,
    '--quiet': quietHelp,
    '--overwrite': 'replace files in --output-dir that have other content',
    '--yes':
      'let --resume or a retry continue although variables, input files or the commands of a joblog have changed',
  },
  code: {
    '--entry <file>': 'script to run in a folder or archive (default: main, job, __main__, index, or the only one)',
    '--set language=<name>': `language of the script: ${scriptLanguages.join(' or ')} (default: by the file extension)`,
  },
};

/** Additions to the help of options that also have an effect on the command line. */
const additions: Readonly<Record<string, string>> = {
  '--env': '. NAME alone takes the value from your shell, which is safer; @FILE reads a file',
  '--label': ', as in zone=a,b',
  '--output-dir': ', and download them to this folder instead of printing the result; {#} is the number of the item',
};

/** Adds the options of a job and the given flags to a command. The help shows them in groups. */
export function addJobOptions(command: Command, flags: readonly Flags[], fields = optionFields): Command {
  const named: NamedOption[] = [];
  for (const [group, heading] of Object.entries(optionGroups) as [OptionGroup, string][]) {
    const own = [...flags, nodeFlags].flatMap((table) => Object.entries(table[group] ?? {}));
    for (const [usage, flag] of [...own, ...fields.filter((field) => field.group === group).map(toFlag)]) {
      const [text, parse, choices] = typeof flag === 'string' ? [flag] : flag;
      if (/^--\w+ \w/.test(usage)) named.push({ usage, text });
      else {
        const option = suggest(new Option(usage, text).helpGroup(`${heading}:`), choices);
        command.addOption(parse === undefined ? option : option.argParser(parse as typeof collect));
      }
    }
  }
  return addNamedOptions(command, named);
}

function toFlag(field: OptionField): [usage: string, Flag] {
  const { flag, unit, help, range, fallback, choices } = field;
  const isRepeatable = ['variables', 'labels', 'paths'].includes(unit);
  const text = `${help}${additions[flag] ?? ''}${isRepeatable ? '; can be repeated' : ''}${range === undefined ? '' : `, ${range}`}`;
  const usage = `${flag === '--jobs' ? '-j, ' : ''}${formatOptionUsage(field)}`;
  return [usage, [`${text} (default: ${fallback})`, isRepeatable ? collect : undefined, choices]];
}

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
function addNamedOptions(command: Command, all: readonly NamedOption[]): Command {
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
