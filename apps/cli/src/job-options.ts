import {
  type OptionField,
  type OptionGroup,
  formatOptionUsage,
  negateFlag,
  optionFields,
  optionGroups,
} from '@das/contracts';
import { type Command, Option } from 'commander';

/** Collects the values of an option that can be repeated. */
export const collect = (value: string, before: readonly string[] = []): string[] => [...before, value];

/**
 * Flags that the command line handles itself, by group. The values are their descriptions, with {@link collect} if they can be repeated.
 * All other flags come from `jobOptionsSchema`.
 */
type Flags = { readonly [Group in OptionGroup]?: Readonly<Record<string, string | readonly [string, typeof collect]>> };

/** Flags of all commands that submit a job. */
const nodeFlags: Flags = {
  common: {
    '--sandbox':
      'run in a sandbox that has only what you send, on any node (default: items run in your folder, with your programs and variables)',
  },
  code: {
    '--no-sandbox': 'run in your own environment, even if the policy of the cluster is a sandbox',
    '--env-file <file>': ['file with lines NAME=VALUE, as for --env, which overrides them; can be repeated', collect],
  },
  scheduling: { '--node <names>': 'nodes that may run the job: names or IDs, separated by commas (default: all)' },
};

/** Flags that describe the items of a job. */
export const inputFlags: Flags = {
  common: {
    '--input <files...>':
      'files with the items, quoted patterns, or - for standard input (default: standard input, if the job needs items)',
    '--files <paths...>':
      'files of any size, folders or quoted patterns; each file is one item, which is sent only with --sandbox; - reads their names from standard input',
    '--range <a:b>': 'integers a to b-1 as input items, e.g. 0:1000; a..b includes b',
  },
  input: {
    '--grid <name=values>': [
      'values of a field, as a,b,c, 1..3 (with the end), 0:3 (without) or 0:1:0.25; can be repeated; the items are objects with all combinations',
      collect,
    ],
    '--format <format>':
      'how the files contain the items: ndjson (a JSON value on each line), json (one array), csv (rows) or lines (text) (default: auto, detected)',
    '--delimiter <char>': 'character between the fields of a table, or tab (default: detected)',
    '--header': 'the first row of a table contains the names of the columns, even if it looks like data',
    '--no-header': 'the first row of a table is data; each item is a list of texts',
  },
};

/** Descriptions of flags that `das results` also has. */
export const outputHelp =
  'file for the result, created when the result is complete; .csv, .tsv and .parquet get a table of items and results; .gz compresses (default: -, which is standard output)';
export const unorderedHelp =
  'like --follow, but print {"item":…,"value":…} or {"item":…,"error":…} as soon as an item is done';
export const quietHelp = 'do not show the standard error of the job while it runs';
export const withItemsHelp = 'write each result as an object with the fields of its item, followed by its own fields';

/** Flags for the code, the parameters and the result of a job. */
export const scriptFlags: Flags = {
  common: {
    '--param <k=v>': [
      'parameter of the script; the value is JSON if it is valid JSON, else text; can be repeated',
      collect,
    ],
    '--output <file>': outputHelp,
  },
  results: {
    '--with-items': withItemsHelp,
    '--follow':
      'print results in order as soon as they exist; they are provisional until the job succeeds. The lines of a pipe then run while they arrive',
    '--unordered': unorderedHelp,
    '--quiet': quietHelp,
    '--overwrite':
      'replace files in --output-dir that have other content (default: no file is downloaded if one would be replaced)',
  },
  code: {
    '--include <path>': [
      "with --sandbox, send files of any size to all items, read-only in the working directory (in place, items read your files): a file, a folder or a quoted pattern, below the script's folder, or below the current folder for --command; can be repeated",
      collect,
    ],
    '--entry <file>':
      'script to run in a folder or archive (default: main, job, __main__ or index, or the only script at the top level)',
    '--language <name>':
      'language of the script: python, javascript or wasm (default: detected from the file extension)',
    '--param-json <file>': 'file with parameters as one JSON object; --param overrides them',
  },
};

/** Additions to the help of options that also have an effect on the command line. */
const additions: Readonly<Record<string, string>> = {
  '--env': '. NAME alone takes the value from your shell; prefer it, because NAME=VALUE appears in process lists',
  '--label': ', written as K=V, K=V1,V2 or K',
  '--output-dir':
    ', and download them to this folder; {#} is replaced by the number of the item, from 1. The result is then printed only if --output is also given',
};

/** Adds the options of a job and the given flags to a command. The help shows them in groups. */
export function addJobOptions(command: Command, flags: readonly Flags[], fields = optionFields): Command {
  for (const [group, heading] of Object.entries(optionGroups) as [OptionGroup, string][]) {
    const own = [...flags, nodeFlags].flatMap((table) => Object.entries(table[group] ?? {}));
    const options = [
      ...own.map(([usage, text]) =>
        typeof text === 'string' ? new Option(usage, text) : new Option(usage, text[0]).argParser(text[1]),
      ),
      ...fields.filter((field) => field.group === group).flatMap(toOptions),
    ];
    for (const option of options) command.addOption(option.helpGroup(`${heading}:`));
  }
  return command;
}

function toOptions(field: OptionField): Option[] {
  const { flag, unit, help, range, fallback } = field;
  const isRepeatable = ['variables', 'labels', 'paths'].includes(unit);
  const text = `${help}${additions[flag] ?? ''}${isRepeatable ? '; can be repeated' : ''}${range === undefined ? '' : `, ${range}`}`;
  const option = new Option(formatOptionUsage(field), `${text} (default: ${fallback})`);
  if (unit === 'toggle') return [option, new Option(negateFlag(flag), `turn ${flag} off`)];
  return [isRepeatable ? option.argParser(collect) : option];
}
