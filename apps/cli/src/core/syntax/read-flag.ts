/* Reads one flag of `das run`. The rules are those of Getopt::Long, which GNU parallel uses: `-j4`, `-kj 4`, `--jobs=4`. */
import { type GnuOption, type UsedGnuOption, findAbbreviated, findGnuOption } from '@das/gnu-options';
import { UsageError } from '../parse.js';
import { isSeparator } from './lists.js';

/** Number of values of a flag. */
export type Arity = 'none' | 'one' | 'optional' | 'many';

/** The knowledge of the parser and the machine about flags and their values. */
export interface FlagVocabulary {
  /** The short and long flags of `das` and of `das run`. */
  readonly flags: ReadonlyMap<string, Arity>;
  /** Returns whether a word after the files of `--input` or `--files` begins a command. */
  endsFiles(word: string): boolean;
}

/** A flag of `das run` with its values, or a GNU option. `rest` has the words that follow. */
export interface ReadFlag {
  readonly own: readonly string[];
  readonly used?: UsedGnuOption;
  readonly rest: readonly string[];
}

export const isFlag = (word: string): boolean => /^-(?![\d.]+$)./.test(word) || word === '-0';

/** Returns the name of a flag without an attached value: `--cpus=2`, `-oFILE`. */
export const toFlag = (word: string): string => (word.startsWith('--') ? word.replace(/=.*/s, '') : word.slice(0, 2));

/** Reads the first word. Returns undefined if it is no known flag. @throws UsageError if a GNU option lacks its value, or must have none. */
export function readFlag(
  [word = '', ...following]: readonly string[],
  vocabulary: FlagVocabulary,
): ReadFlag | undefined {
  if (!isFlag(word) || word === '--') return undefined;
  const flag = toFlag(word);
  const isLong = word.startsWith('--');
  const attached = word === flag ? undefined : word.slice(flag.length + Number(isLong));
  const option = chooseGnuOption(flag, attached, following[0], vocabulary);
  const arity = option === undefined ? vocabulary.flags.get(flag) : toArity(option);
  if (arity === undefined) return undefined;
  // In a group such as `-kj4`, the next letter is a flag.
  if (arity === 'none' && attached !== undefined && !isLong)
    return readFlag([flag, `-${attached}`, ...following], vocabulary);
  const count = attached === undefined ? countValues(arity, following, vocabulary, option) : 0;
  const values = following.slice(0, count);
  const rest = following.slice(count);
  if (option === undefined) return { own: [word, ...values], rest };
  const value = attached ?? values[0];
  if (value === undefined ? arity === 'one' : arity === 'none')
    throw new UsageError(`${flag} ${arity === 'one' ? 'needs a' : 'takes no'} value`, { field: flag });
  return { own: [], used: { option, flag, value: value ?? '' }, rest };
}

function chooseGnuOption(
  flag: string,
  attached: string | undefined,
  next: string | undefined,
  vocabulary: FlagVocabulary,
): GnuOption | undefined {
  const option = findGnuOption(flag);
  if (!vocabulary.flags.has(flag))
    return (
      option ?? ([...vocabulary.flags.keys()].some((own) => own.startsWith(flag)) ? undefined : findAbbreviated(flag))
    );
  if (option?.isMeant === undefined) return option;
  const text = attached ?? (next === undefined || isFlag(next) || isSeparator(next) ? undefined : next);
  const isCommand = attached === undefined && text !== undefined && vocabulary.endsFiles(text);
  return option.isMeant({ text, isCommand }) ? option : undefined;
}

const toArity = ({ value }: GnuOption): Arity =>
  value === undefined ? 'none' : value.startsWith('[') ? 'optional' : 'one';

/** Returns how many of the following words belong to a flag. */
function countValues(
  arity: Arity,
  following: readonly string[],
  vocabulary: FlagVocabulary,
  option?: GnuOption,
): number {
  const [first = '--'] = following;
  if (arity === 'optional') return Number(option?.value === '[N]' ? /^\d+$/.test(first) : !isFlag(first));
  if (arity !== 'many') return Number(arity === 'one');
  const end = following.findIndex(
    (next, at) => at > 0 && (isFlag(next) || isSeparator(next) || vocabulary.endsFiles(next)),
  );
  return end < 0 ? following.length : end;
}
