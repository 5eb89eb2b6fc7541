import { combineLists, formatScriptItems, splitLists } from './lists.js';
import { markCommand } from './mark-command.js';
import { findMissingPosition, isPlain, placeItemsInShell, placeItemsInWords, quoteWords } from './placeholders.js';
import type { Arity } from './read-flag.js';

/** Splits a line into words. `_` stands for a space inside a word. */
const split = (line: string): string[] => line.split(' ').map((word) => word.replaceAll('_', ' '));

describe('the flags of das run', () => {
  const flags: Record<string, Arity> = {
    ...{ '--json': 'none', '--dry-run': 'none', '-f': 'none', '--header': 'one', '--limit': 'one', '--files': 'many' },
    ...{ '--home': 'one', '-o': 'one', '--param': 'one', '--command': 'optional', '--input': 'many' },
  };
  const read = (line: string) =>
    markCommand(split(line), {
      flags: new Map(Object.entries(flags)),
      isScript: (word) => word.endsWith('.py'),
      isProgramFile: (word) => word.startsWith('./'),
      endsFiles: (word) => word === 'gzip',
    });
  const mark = (line: string): readonly string[] => read(line).args;

  it.each([
    'run -o x | gcc -o y --json ::: a',
    '--home run run -f -o x -ox --param=a=1 | gzip -k',
    'run --input a b | gzip -k',
    'run --input a | ::: x',
    'run ./f.py --param a={} --param=b={} -o x | ::: -1 -x',
    'run | ./f.py -n {} ::: a',
    'run | ./f.py {.} -o x',
    'run --command wc_-l | ::: a',
    'run | echo ::: -o -q',
    'run | echo ::: a -n -file ::: -v --tag -o',
    'run | echo :::: list',
    'run --limit a=1 --files a -ogzip | gzip',
  ])('end at the bar: %s', (line) => expect(mark(line.replace('| ', ''))).toEqual(split(line.replace('|', '--'))));

  it.each([
    'exec run -k',
    'run',
    'run f.py {} --json',
    'run --input a f.py',
    'run --command -- ls -l',
    'run --command',
    'run -- echo ::: --json',
    'run --what gzip',
  ])('need no mark: %s', (line) => expect(mark(line)).toEqual(split(line)));

  it.each([
    ['run -k gzip -k', 'run -- gzip -k', { keepsOrder: true }],
    ['run -kvfo x --dryrun gzip', 'run --dry-run -f -o x -- gzip', { keepsOrder: true, verbose: true }],
    ['run -kC, --col-sep ; gzip', 'run --colsep=, --colsep=; -- gzip', { keepsOrder: true }],
    ['run --jl=a=b --RES -x --line-buf gzip', 'run -- gzip', { joblog: 'a=b', resultsDir: '-x', lineBuffer: true }],
    ['run --tagstring x --tag gzip', 'run -- gzip', { tagString: 'x' }],
    ['run f.py --bar --json ::: a', 'run f.py --json -- ::: a', { bar: true }],
    ['run ./f.py --bar -v', 'run -- ./f.py --bar -v', {}],
    ['run -l gzip', 'run -- gzip', { itemOptions: { lineCount: 1 } }],
    [
      'run -q0l 2 -I{} gzip',
      'run -- gzip',
      { itemOptions: { quotes: true, delimiter: '\0', lineCount: 2, spellings: [] } },
    ],
  ])('include the gnuOptions of GNU parallel: %s', (line, args, options) =>
    expect(read(line)).toEqual({ args: split(args), options }),
  );

  it.each([
    ['run rm ::: a --dry-run', '--dry-run must come before'],
    ['run rm_{} --dry-run', '--dry-run must come before'],
    ['run f.py ::: a -o x', '-o must come before'],
    ...['-o x', '-ox', '-f', '-j4', '-P 4', '-k', '--jobs=4', '--tag', '--joblog x'].flatMap((flag) => [
      [`run rm ::: a ${flag}`, 'must come before'],
      [`run rm_{} ${flag} ::: a`, 'must come before'],
    ]),
    ['run rm ::: a --dryrun', '--dryrun must come before'],
    ['run --plus -kJ big --tmux gzip', 'does not have --plus, -J and --tmux of GNU parallel'],
    ['run -n x gzip', '"x" is not valid'],
    ['run --trim x gzip', '"x" is not valid'],
    ['run --wd ... gzip', 'gives each item a temporary folder'],
    ['run --joblog', '--joblog needs a value'],
    ['run --bar=1 gzip', '--bar takes no value'],
    ...['--files', '--files -k', '-o', '--limit io_9'].map((flag) => [`run ${flag} gzip ::: a`, 'of GNU parallel']),
  ])('are refused: %s', (line, reason) => expect(() => mark(line)).toThrow(reason));
});

describe('the lists after :::', () => {
  const toLists = (line: string) =>
    (splitLists(split(line)).lists ?? []).map((list) => ({ ...list, lines: 'words' in list ? list.words : [] }));

  it('are separate from the command, and follow the files of -a', () => {
    expect(splitLists(split('a b ::: c ::::+ d e'), { argFiles: ['f'] })).toEqual({
      words: ['a', 'b'],
      lists: [
        { file: 'f', isLinked: false },
        { words: ['c'], isLinked: false },
        { file: 'd', isLinked: true },
        { file: 'e', isLinked: true },
      ],
    });
    expect(splitLists(['a']).lists).toBeUndefined();
  });

  it.each([
    ['::: 1 2', '1 2'],
    ['::: 1 1.10', '"1" "1.10"'],
    ['::: a ::: 1 -2.5', '["a",1] ["a",-2.5]'],
    ['::: a b :::+ 1 2 3', '["a",1] ["b",2]'],
    [':::', ''],
  ])('%s are %s for a script', (line, items) => expect([...formatScriptItems(toLists(line))].join(' ')).toBe(items));

  it('have a limited number of combinations', () =>
    expect(() => combineLists(toLists(`a${' ::: 0 1'.repeat(24)}`))).toThrow('16,777,216 combinations'));
});

describe('the item', () => {
  const one = { values: { count: 1 } };

  it.each([
    'A=1 dd b=2',
    "awk 'a;b=1'",
    'awk "END{print NR}"',
    'curl -w "%{http_code}"',
    'echo $(a; b=1)',
    String.raw`echo {a,b} {1..3} {..} \{} x{3} a#b \;`,
    'echo ${1} ${#}',
    "# it's\nwc <",
    'echo \\\\',
    'cat <<END\nEND\nwc',
  ])('is appended to %j', (text) => expect(placeItemsInShell(text, one)).toBe(`${text} {}`));

  it.each(['echo {#}', "echo '{-1/.}'", 'echo {price (EUR).}'])('is not appended to %j', (text) =>
    expect(placeItemsInShell(text, { ...one, fields: ['price (EUR)'] })).toBe(text),
  );

  it.each(['', ' ', 'A=1', 'cd x; A="a b" B=2', 'rm \\\n', "cat <<'END'\na\nEND\n", 'a;', 'a | ', 'a # b'])(
    'cannot be appended to %j',
    (text) => expect(() => placeItemsInShell(text, one)).toThrow('cannot be appended'),
  );

  it('is appended to the arguments of a program', () =>
    expect([['-o'], ['x{}']].map((words) => placeItemsInWords(words, one))).toEqual([['-o', '{}'], ['x{}']]));

  it('is not appended if it goes to standard input', () => {
    expect(placeItemsInShell('cat', { ...one, stdinFlag: '--line-by-line' })).toBe('cat');
    expect(placeItemsInShell('cat {}', { ...one, stdinFlag: '--per-item' })).toBe('cat {}');
    expect(() => placeItemsInShell('cat {}', { ...one, stdinFlag: '--line-by-line' })).toThrow('cannot use {}');
  });

  it('is not changed by Perl', () => expect(() => placeItemsInShell('echo {= s/a/b/ =}', one)).toThrow('no Perl'));

  it('lacks the positions after its last value', () =>
    expect(findMissingPosition('echo ${4} {2} {3.}', { values: { count: 2 } })).toBe('{3.}'));

  it('stays outside of the quotes of -q', () =>
    expect(quoteWords(['a b{.}c', '', '{}', '$x'], one)).toBe("'a b'{.}c '' {} '$x'"));

  it('needs a shell next to a brace expansion', () =>
    expect(['{1}.{#}', '{1..{}}', '{a,b}'].map(isPlain)).toEqual([true, false, false]));
});
