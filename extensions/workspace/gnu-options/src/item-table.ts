import { formatShellWords, UsageError, createValueError, parseInteger } from '@das/kernel';
import type { AcceptedGnuOption, GnuOption, TransferFiles } from './gnu-option.js';
import { type ItemOptions, parseAmount, unescapeText } from './item-options.js';

/** Returns the translation that adds settings to those of the earlier options. */
const add =
  (toOptions: (value: string, before: ItemOptions) => ItemOptions): AcceptedGnuOption['translate'] =>
  (value, { itemOptions = {} }) => ({ itemOptions: { ...itemOptions, ...toOptions(value, itemOptions) } });

function checkValue(value: string, pattern: RegExp, flag: string, expected: string): string {
  if (pattern.test(value)) return value;
  throw createValueError(value, 'valid', flag, expected);
}

const checkFilled = (value: string, flag: string): string => checkValue(value, /./s, flag, 'at least one character');

/** Returns the GNU option that gives a placeholder another text. `name` is the text between its braces. */
const respell = (names: string, name: string, value = 'TEXT'): GnuOption => ({
  names,
  value,
  meaning: 'The text takes the place of a placeholder. `-I` replaces `{}`.',
  translate: add((text, { spellings = [] }) => ({
    spellings: [
      ...spellings.filter((one) => one.name !== name),
      ...(text === '' || text === `{${name}}` ? [] : [{ name, text }]),
    ],
  })),
});

const sources: readonly GnuOption[] = [
  {
    names: '-a --arg-file',
    value: 'FILE',
    meaning: 'The lines of the file are a list, as after `::::`.',
    translate: add((file, { argFiles = [] }) => ({ argFiles: [...argFiles, file] })),
  },
  {
    names: '--link --xapply',
    meaning: 'The lists are paired instead of combined. A shorter list begins again.',
    translate: add(() => ({ links: true })),
  },
  { names: '-0 --null', meaning: 'NUL ends each item.', translate: add(() => ({ delimiter: '\0' })) },
  {
    names: '-d --delimiter',
    value: 'TEXT',
    meaning: 'The text ends each item.',
    translate: add((text) => ({ delimiter: unescapeText(checkFilled(text, '--delimiter')) })),
  },
  {
    names: '--colsep -C',
    value: 'REGEXP',
    meaning: 'Each line is divided into `{1}`, `{2}` and so on. With `--input`, the value is one character.',
    translate: (value) => ({ flags: [`--colsep=${value}`] }),
  },
  {
    names: '--header',
    value: ':',
    isMeant: ({ text = '' }) => /^(?::|[1-9]\d{0,5})$/.test(text),
    meaning: 'The first line of each list names its values. With `--pipe`, it begins each block.',
    translate: (value, before) => ({
      ...add(() => ({ headerLines: Number(value) || 1 }))(value, before),
      flags: ['--header=on'],
    }),
  },
  {
    names: '--skip-first-line',
    meaning: 'The first line is no item.',
    translate: add(() => ({ skipsFirstLine: true })),
  },
  {
    names: '-r --no-run-if-empty',
    meaning: 'Blank lines are no items.',
    translate: add(() => ({ skipsBlankLines: true })),
  },
  { names: '-E', value: 'TEXT', meaning: 'This line ends a list.', translate: add((endLine) => ({ endLine })) },
  { names: '-e --eof', value: '[TEXT]', meaning: 'This line ends a list.', translate: add((endLine) => ({ endLine })) },
  {
    names: '--trim',
    value: 'SIDES',
    meaning: 'Values lose the spaces on the sides `l`, `r` or `lr`.',
    translate: add((sides) => ({ trim: checkValue(sides, /^(?:[nlr]|lr|rl)$/, '--trim', 'n, l, r or lr') })),
  },
  {
    names: '--arg-sep',
    value: 'WORD',
    meaning: 'The word takes the place of `:::`.',
    translate: add((listSeparator) => ({ listSeparator })),
  },
  {
    names: '--arg-file-sep',
    value: 'WORD',
    meaning: 'The word takes the place of `::::`.',
    translate: add((fileSeparator) => ({ fileSeparator })),
  },
];

const linesMeaning = 'Like `-N`, but a line that ends with a space continues in the next one.';

const groups: readonly GnuOption[] = [
  {
    names: '-n --max-args',
    value: 'N',
    meaning: 'A command gets N lines.',
    translate: add((count) => ({ groupSize: parseAmount(count, '-n', 0) })),
  },
  {
    names: '-N --max-replace-args',
    value: 'N',
    meaning: 'Like `-n`, and the word around `{}` is repeated for each line. With `--pipe`, a block has N records.',
    translate: add((count) => ({ groupSize: parseAmount(count, '-N', 0), repeats: true })),
  },
  {
    names: '-L',
    value: 'N',
    meaning: linesMeaning,
    translate: add((count, { grouping }) => ({
      lineCount: parseAmount(count, '-L', 1),
      ...(grouping === undefined && { repeats: true }),
    })),
  },
  {
    names: '-l --max-lines',
    value: '[N]',
    meaning: linesMeaning.replace('-N', '-n'),
    translate: add((count) => ({ lineCount: parseAmount(count || '1', '-l', 0) || 1 })),
  },
  {
    names: '--xargs',
    meaning: 'A command gets as many lines as fit, which are fewer than in GNU parallel.',
    translate: add((_, { grouping = 'fill' }) => ({ grouping })),
  },
  {
    names: '-m',
    meaning: 'Like `--xargs`, but the lines are divided among `-j N` commands, or one for each core of this machine.',
    translate: add(() => ({ grouping: 'spread' })),
  },
  {
    names: '-X',
    meaning: 'Like `-m`, and the word around `{}` is repeated for each line.',
    translate: add(() => ({ grouping: 'spread', repeats: true })),
  },
];

const blocks: readonly GnuOption[] = [
  {
    names: '--pipe --spreadstdin',
    meaning: 'Standard input is cut into blocks of whole lines. Each is the standard input of one command.',
    translate: add((_, { blocks = 'input' }) => ({ blocks })),
  },
  {
    names: '--pipe-part',
    meaning: 'Like `--pipe`, for the files of `-a`.',
    translate: add((_, { blocks = 'input' }) => ({ blocks, isPipePart: true })),
  },
  {
    names: '--cat --fifo',
    meaning: 'Like `--pipe`, but `{}` is a file with the block.',
    translate: add(() => ({ blocks: 'file' })),
  },
  {
    names: '--block --block-size',
    value: 'SIZE',
    meaning: 'The size of a block. The default is `1M`.',
    translate: add((size) => ({ blockBytes: parseAmount(size, '--block', size.startsWith('-') ? -1e6 : 1) })),
  },
  {
    names: '--recstart',
    value: 'TEXT',
    meaning: 'A block begins only before this text.',
    translate: add((text) => ({ recordStart: unescapeText(text) })),
  },
  {
    names: '--recend',
    value: 'TEXT',
    meaning: 'A block ends only after this text.',
    translate: add((text) => ({ recordEnd: unescapeText(text) })),
  },
  {
    names: '--remove-rec-sep --rrs',
    meaning: 'The texts of `--recstart` and `--recend` are removed.',
    translate: add(() => ({ removesSeparators: true })),
  },
];

const addPrelude = (toText: (value: string) => string): AcceptedGnuOption['translate'] =>
  add((value, { prelude = '' }) => ({ prelude: prelude + toText(value) }));

/** `.` changes nothing. `...` promises each item an empty folder, so items with a scratch file of one name would collide here. */
function formatChange(folder: string): string {
  if (folder === '...')
    throw new UsageError('--workdir ... gives each item a temporary folder, but here all items see your folder', {
      hint: 'omit it, because hosts always clean up; name scratch files after the item, as in {#}.tmp',
    });
  const word = formatShellWords([checkValue(folder, /./s, '--workdir', 'the path of a folder')]);
  return folder === '.' ? '' : `mkdir -p -- ${word} && cd -- ${word} || exit 255; `;
}

const commands: readonly GnuOption[] = [
  {
    names: '-q --quote',
    meaning: 'Each word of the command stays one word, which the shell does not read.',
    translate: add(() => ({ quotes: true })),
  },
  respell('-I', ''),
  respell('-i --replace', '', '[TEXT]'),
  respell('--extensionreplace --er', '.'),
  respell('--basenamereplace --bnr', '/'),
  respell('--dirnamereplace --dnr', '//'),
  respell('--basenameextensionreplace --bner', '/.'),
  respell('--seqreplace', '#'),
  respell('--slotreplace', '%'),
  {
    names: '--work-dir --wd',
    value: 'DIR',
    meaning: 'The command begins with `mkdir` and `cd`. With `-S` and a transfer option, only `.` is accepted.',
    translate: add((folder, { prelude = '' }) => ({
      prelude: prelude + formatChange(folder),
      ...(folder !== '.' && { changesFolder: true }),
    })),
  },
  {
    names: '--nice',
    value: 'N',
    meaning: 'The command begins with `renice`.',
    translate: addPrelude((level) => `renice ${parseInteger(level, '--nice', -20)} -p $$ > /dev/null; `),
  },
  {
    names: '--tmpdir --tempdir',
    value: 'DIR',
    meaning: 'Commands get the folder as `TMPDIR`.',
    translate: (folder) => ({ flags: [`--env=TMPDIR=${folder}`] }),
  },
];

/** Returns the translation that extends the files of the earlier options. */
const addFiles =
  (toFiles: (value: string) => TransferFiles): AcceptedGnuOption['translate'] =>
  (value, { transferFiles: before }) => {
    const { inputs = [], outputs = [], sendsItem = before?.sendsItem } = toFiles(value);
    return {
      transferFiles: {
        inputs: [...(before?.inputs ?? []), ...inputs],
        outputs: [...(before?.outputs ?? []), ...outputs],
        sendsItem,
      },
    };
  };

const transfers: readonly GnuOption[] = [
  {
    names: '--transfer-file --transfer-files --tf --basefile --bf',
    value: 'FILE',
    meaning: 'With `-S`, items work on a copy of the file. Hosts that cannot mount use their own programs.',
    translate: addFiles((file) => ({ inputs: [checkFilled(file, '--transfer-file')] })),
  },
  { names: '--transfer', meaning: 'Like `--transfer-file {}`.', translate: addFiles(() => ({ sendsItem: true })) },
  {
    names: '--return',
    value: 'FILE',
    meaning: 'The changes of this file or folder return from all hosts. New files always return.',
    translate: addFiles((file) => ({ outputs: [checkFilled(file, '--return')] })),
  },
  {
    names: '--trc',
    value: 'FILE',
    meaning: 'Like `--transfer --return FILE`.',
    translate: addFiles((file) => ({ sendsItem: true, outputs: [checkFilled(file, '--trc')] })),
  },
  { names: '--cleanup', meaning: 'Hosts always clean up.', translate: () => ({}) },
];

/** The GNU options that say what the items are, and how a command gets them. */
export const itemTable: readonly GnuOption[] = [...sources, ...groups, ...blocks, ...commands, ...transfers];
