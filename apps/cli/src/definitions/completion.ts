import type { CommandRow, Flag, Values, Word } from './command-tree.js';

/* The scripts contain all words, so the Tab key never runs `das`. Each script first finds the command in the words before the cursor. */

type Rows = readonly CommandRow[];

const quote = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;
const listNames = (words: readonly Word[]): string[] => words.map(({ name }) => name);
const listPaths = (rows: Rows): string[] => rows.map(({ path }) => quote(path));
/** A value follows `NAME=` without a space. */
const endsOpen = (values: readonly string[]): boolean => values.some((value) => value.endsWith('='));

interface Dialect {
  readonly offerValues: (values: Values) => string;
  readonly offerWords: (words: readonly Word[]) => string;
}

/** Returns the part that bash and zsh share. It reads the variables `before` (the words), `previous` and `current`. */
function formatCases(rows: Rows, { offerValues, offerWords }: Dialect): string {
  const valueCases = rows.flatMap(({ path, flags }) =>
    flags.flatMap(({ name, values }) =>
      values ? `    ${quote(`${path} ${name}`)}) ${offerValues(values)}; return ;;` : [],
    ),
  );
  const wordCases = rows.flatMap(({ path, flags, subcommands, values }) => [
    `    ${quote(`${path}:-`)}*) ${offerWords(flags)} ;;`,
    `    ${quote(`${path}:`)}*) ${subcommands.length > 0 ? offerWords(subcommands) : offerValues(values)} ;;`,
  ]);
  return `  local at=das word
  for word in "\${before[@]}"; do
    if [[ $word == -- ]]; then ${offerValues('files')}; return; fi
    case "$at $word" in ${listPaths(rows).join('|')}) at="$at $word" ;; esac
  done
  case "$at $previous" in
${valueCases.join('\n')}
  esac
  case "$at:$current" in
${wordCases.join('\n')}
  esac`;
}

function formatBash(rows: Rows): string {
  const offerValues = (values: Values): string =>
    typeof values === 'string'
      ? `compopt -o ${values === 'files' ? 'default' : 'dirnames'}`
      : `COMPREPLY=($(compgen -W ${quote(values.join(' '))} -- "$current"))${endsOpen(values) ? '; compopt -o nospace' : ''}`;
  return `_das() {
  local current=$2 previous=$3 before=("\${COMP_WORDS[@]:1:COMP_CWORD-1}")
  # bash splits --flag=value into three words.
  [[ $previous == = ]] && previous=\${COMP_WORDS[COMP_CWORD-2]}
${formatCases(rows, { offerValues, offerWords: (words) => offerValues(listNames(words)) })}
}
complete -F _das das`;
}

function formatZsh(rows: Rows): string {
  const offerValues = (values: Values): string =>
    typeof values === 'string'
      ? `_files${values === 'files' ? '' : ' -/'}`
      : `compadd ${endsOpen(values) ? "-S '' " : ''}-- ${values.map(quote).join(' ')}`;
  const offerWords = (words: readonly Word[]): string =>
    `offers=(${words.map(({ name, summary }) => quote(`${name}:${summary}`)).join(' ')}); _describe das offers`;
  return `#compdef das
_das() {
  local current=$PREFIX previous=$words[CURRENT-1]
  local -a offers before=("\${(@)words[2,CURRENT-1]}")
  compset -P 1 '--*=' && previous=\${current%%=*}
${formatCases(rows, { offerValues, offerWords })}
}
# zsh runs this file as the function _das if it finds the file in fpath.
if [[ $funcstack[1] == _das ]]; then _das "$@"; else compdef _das das; fi`;
}

function formatFish(rows: Rows): string {
  const offerValues = (values: Values): string =>
    values === 'files'
      ? '-F'
      : `-f -a ${quote(values === 'folders' ? '(__fish_complete_directories)' : values.join(' '))}`;
  const offerFlag = ({ name, summary, values }: Flag): string =>
    `${name.replace(/^--?/, (dashes) => (dashes === '-' ? '-s ' : '-l '))} -d ${quote(summary)}${values ? ` -r ${offerValues(values)}` : ''}`;
  const lines = rows.flatMap(({ path, subcommands, flags, values }) =>
    [
      offerValues(values),
      ...subcommands.map(({ name, summary }) => `-a ${name} -d ${quote(summary)}`),
      ...flags.map(offerFlag),
    ].map((offer) => `complete -c das -n "__das_at ${quote(path)}" ${offer}`),
  );
  return `function __das_at
  set -l at das
  for word in (commandline -opc)[2..]
    test "$word" = --; and return 1
    contains -- "$at $word" ${listPaths(rows).join(' ')}; and set at "$at $word"
  end
  test "$at" = "$argv[1]"
end
complete -c das -e
${lines.join('\n')}`;
}

/** For each shell, the function that returns its completion script. */
export const scriptFormats = { bash: formatBash, zsh: formatZsh, fish: formatFish } as const;
