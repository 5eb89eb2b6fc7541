/* Adds the next command line to the errors of the parser. */
import { formatShellWords, isSimilar } from '@das/kernel';
import { Command, type ErrorOptions } from 'commander';
import { getPath, listBelow, takesJob } from './command-tree.js';

type Synonyms = readonly (readonly [words: string, meant: string])[];

/** The words of other tools. The most similar spelling would mislead: `stop` is not `top`, and `--host` is not `--halt`. */
const commandSynonyms: Synonyms = [
  ['stop', 'das cancel last or das down'],
  ['kill abort', 'das cancel last'],
  ['shutdown quit exit', 'das down'],
  ['start submit', 'das run or das up'],
  ['ls ps queue history', 'das jobs'],
  ['continue rerun', 'das retry last'],
  ['hosts machines workers', 'das nodes'],
  ['version', 'das --version'],
];
const flagSynonyms: Synonyms = [
  ['--host --hosts --server --servers --machine --machines --remote --on', '-S HOST'],
  ['--hostfile --machinefile', '--sshloginfile FILE'],
  ['--workers --threads --processes --cores --parallel', '-j N'],
];

const findSynonym = (synonyms: Synonyms, word: string): string | undefined =>
  synonyms.find(([words]) => words.split(' ').includes(word))?.[1];

/** A pattern of the shell can have added thousands of words. */
const wordsShownMax = 12;

/** A command whose errors say what to type next. `line` has all arguments of `das`. */
export class HintingCommand extends Command {
  constructor(
    name: string | undefined,
    private readonly line: readonly string[],
  ) {
    super(name);
  }

  override createCommand(name?: string): Command {
    return new HintingCommand(name, this.line);
  }

  override error(message: string, options?: ErrorOptions): never {
    const meant = this.#suggest(options?.code, /'([^'=]*)/.exec(message)?.[1] ?? '');
    // The second line has the parser's own suggestion.
    return super.error(meant ? `${message.split('\n')[0]}; did you mean ${meant}?` : message, options);
  }

  /** `word` is the subject of the error. */
  #suggest(code: string | undefined, word: string): string | undefined {
    const path = getPath(this);
    if (code === 'commander.missingArgument') return word === 'id' && takesJob(path) ? `das ${path} last` : undefined;
    if (code !== 'commander.unknownCommand' && code !== 'commander.unknownOption') return undefined;
    if (this.parent !== null) return ['run', 'retry'].includes(path) ? findSynonym(flagSynonyms, word) : undefined;
    return code === 'commander.unknownCommand' ? this.#suggestCommand(word) : this.#moveFlags();
  }

  #moveFlags(): string | undefined {
    return isJobLine(this.line) ? formatRunLine(this.line, 'run') : undefined;
  }

  #suggestCommand(word: string): string {
    const isTypo = word.length > 2 && isSimilar(word, 'run');
    if (isJobLine(this.line) || /[./]/.test(word)) return formatRunLine(this.line, isTypo ? word : undefined);
    const synonym = findSynonym(commandSynonyms, word)?.replace('last', () =>
      formatShellWords([this.args[1] ?? 'last']),
    );
    const similar = suggestCommands(this, word).map((one) => `das ${one}`);
    return synonym ?? (similar.join(' or ') || formatRunLine(this.line));
  }
}

const isJobLine = (line: readonly string[]): boolean => line.some((word) => /^run$|^:::|\{.{0,2}\}/.test(word));

/** Returns the line with `run` as its first word. `typed` is the spelling with which the line may have that word already. */
function formatRunLine(line: readonly string[], typed?: string): string {
  const typedAt = typed === undefined ? -1 : line.indexOf(typed);
  const words = line.filter((_, at) => at !== typedAt);
  return `das run ${formatShellWords(words.slice(0, wordsShownMax))}${words.length > wordsShownMax ? ' …' : ''}`;
}

/**
 * Returns the commands that a person may mean by an unknown first word: all with that name or a similar one, also in groups. Otherwise
 * it returns the first command or flag whose description has the word.
 */
function suggestCommands(program: Command, word: string): string[] {
  const commands = listBelow(program);
  const equal = commands.filter((one) => one.name() === word);
  const named = equal.length > 0 ? equal : commands.filter((one) => isSimilar(word, one.name()));
  if (named.length > 0) return named.map(getPath);
  const mentions = (text: string): boolean => text.split(/[^\w-]+/).includes(word);
  const flags = commands.flatMap((one) =>
    one.options
      .filter((option) => !option.hidden && (option.name() === word || mentions(option.description)))
      .map(({ long }) => `${getPath(one)} ${long}`),
  );
  return [...commands.filter((one) => mentions(one.description())).map(getPath), ...flags].slice(0, 1);
}
