import { formatListItems, splitLists } from './lists.js';
import { markCommand } from './mark-command.js';
import { hasPlaceholder, placeItemsInShell, placeItemsInWords } from './placeholders.js';
import { previewCommand } from './preview.js';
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
    ['run -k gzip -k', 'run -- gzip -k', {}],
    ['run -kvfo x --dryrun gzip', 'run --dry-run -f -o x -- gzip', { verbose: true }],
    ['run -kC, --col-sep ; gzip', 'run --colsep=, --colsep=; -- gzip', {}],
    ['run --jl=a=b --RES -x --line-buf gzip', 'run -- gzip', { joblog: 'a=b', resultsDir: '-x', lineBuffer: true }],
    ['run --tagstring x --tag gzip', 'run -- gzip', { tagString: 'x' }],
    ['run f.py --bar --json ::: a', 'run f.py --json -- ::: a', { bar: true }],
    ['run ./f.py --bar -v {}', 'run -- ./f.py --bar -v {}', {}],
  ])('include the habits of GNU parallel: %s', (line, args, options) =>
    expect(read(line)).toEqual({ args: split(args), options }),
  );

  it.each([
    ['run rm ::: a --dry-run', '--dry-run must come before'],
    ['run rm_{} --dry-run', '--dry-run must come before'],
    ['run f.py ::: a -o x', '-o must come before'],
    ['run rm ::: a --dryrun', '--dryrun must come before'],
    ['run --plus -kS host --tmux gzip', 'does not have --plus, -S and --tmux of GNU parallel'],
    ['run --joblog', '--joblog needs a value'],
    ['run --bar=1 gzip', '--bar takes no value'],
    ...['--files', '--files -k', '-o', '--limit io_9'].map((flag) => [`run ${flag} gzip ::: a`, 'of GNU parallel']),
  ])('are refused: %s', (line, reason) => expect(() => mark(line)).toThrow(reason));
});

describe('the lists after :::', () => {
  const listItems = (line: string, isCommand: boolean): string =>
    [...formatListItems(splitLists(split(line)).lists ?? [], isCommand)].join(' ');

  it('are separate from the command', () => {
    expect(splitLists(split('a b ::: c ::: d e'))).toEqual({ words: ['a', 'b'], lists: [['c'], ['d', 'e']] });
    expect(splitLists(['a']).lists).toBeUndefined();
  });

  it.each([
    ['::: 1 2', '"1" "2"', '1 2'],
    ['::: 1 1.10', '"1" "1.10"', '"1" "1.10"'],
    ['::: a ::: 1 -2.5', '{"1":"a","2":"1"} {"1":"a","2":"-2.5"}', '["a",1] ["a",-2.5]'],
    ['::: a :::', '', ''],
  ])('%s are %s for a command, and %s for a script', (line, ofCommand, ofScript) =>
    expect([listItems(line, true), listItems(line, false)]).toEqual([ofCommand, ofScript]),
  );

  it.each([
    ['a :::: b', 'has no ::::'],
    ['a ::: b :::+ c', 'has no :::+'],
    ['a ::: \uFFFD', 'not UTF-8'],
    [`a${' ::: 0 1'.repeat(24)}`, '16,777,216 combinations'],
  ])('are refused: %s', (line, reason) => expect(() => splitLists(split(line))).toThrow(reason));
});

describe('the placeholders of a command', () => {
  it.each([
    ['gzip -k\n', 1, 'gzip -k {}'],
    ['echo', 2, 'echo {1} {2}'],
    ['echo {#}', 1, 'echo {#}'],
    ['echo {1/.} "{-1}"', 0, 'echo {/.} "{}"'],
    ['echo x{.}y {-2//}', 2, 'echo x{1.} {2.}y {1//}'],
    ['echo {price (EUR)} {2024}', 0, 'echo {price (EUR)} {2024}'],
    [String.raw`echo {a,b} {1..3} {/a,/b} \{} '{print}' 'x{3}' a#b \;`, 0, undefined],
    ['echo ${1} ${#} "it\'s" # {}\necho', 1, undefined],
  ])('in %j with %i lists', (text, lists, placed = `${text} {}`) =>
    expect(placeItemsInShell(text, { lists })).toBe(placed),
  );

  it.each(['', ' ', 'A=1', 'cd x; A="a b" B=2', 'rm \\\n', "cat <<'END'\na\nEND\n"])('are not appended to %j', (text) =>
    expect(() => placeItemsInShell(text, { lists: 1 })).toThrow('cannot be appended'),
  );

  it.each(['A=1 dd b=2', "awk 'a;b=1'", 'echo $(a; b=1)', "# it's\nwc <", 'echo \\\\', 'cat <<END\nEND\nwc'])(
    'are appended to %j',
    (text) => expect(placeItemsInShell(text, { lists: 1 })).toBe(`${text} {}`),
  );

  it('become one argument for each list', () => {
    expect(placeItemsInWords(['-o', 'x{}y'], { lists: 2 })).toEqual(['-o', 'x{1}', '{2}y']);
    expect(placeItemsInWords(['-o'], { lists: 2 })).toEqual(['-o', '{1}', '{2}']);
  });

  it('are not needed if the items go to standard input', () => {
    expect(placeItemsInShell('cat', { lists: 0, stdinFlag: '--line-by-line' })).toBe('cat');
    expect(placeItemsInShell('cat {}', { lists: 0, stdinFlag: '--per-item' })).toBe('cat {}');
    expect(() => placeItemsInShell('cat {}', { lists: 0, stdinFlag: '--line-by-line' })).toThrow('cannot use {}');
  });

  it('name only lists that exist', () => expect(() => placeItemsInShell('echo {2}', { lists: 0 })).toThrow('one list'));

  it('are found outside of quotes', () => expect(['a {.}', "a '{}' {b,c}"].map(hasPlaceholder)).toEqual([true, false]));

  it.each([
    ...['{%}', '{..}', '{/..}', '{+/}', '{##}', '{0#}', '{:-x}', '{%.gz}', '{/a/b}', '{1#}'].map((text) => [
      text,
      `has no placeholder ${text}`,
    ]),
    ['{= s/a/b/ =}', 'no Perl'],
    ['{3}', 'uses {3}, but'],
    ['{0}', 'uses {0}, but'],
    ["'{.}.jpg'", 'single quotes'],
    ["'{#}'", 'single quotes'],
    ['a;', 'cannot be appended'],
    ['a | ', 'cannot be appended'],
    ['a # b', 'cannot be appended'],
  ])('are refused: echo %s', (text, reason) =>
    expect(() => placeItemsInShell(`echo ${text}`, { lists: 2 })).toThrow(reason),
  );
});

it.each([
  ["cp {} {//}/{/.}-{#} '{}'", '"d/a b.c"', "cp 'd/a b.c' d/'a b'-7 '{}'"],
  ['echo {//} {.} {/}', '"/.rc"', 'echo / / .rc'],
  ['echo {a//} {b} {c} {d}', '{"a":"x","b":1.50,"c":null}', "echo . 1.50 '' {d}"],
  [['tool', 'x{}'], '"a b"', "tool 'xa b'"],
  ['wc', '3', 'echo 3 | wc'],
  ['cd a; wc', '3', 'echo 3 | (cd a; wc)'],
])('a preview shows %j for the item %s', (command, item, text) => expect(previewCommand(command, item, 7)).toBe(text));
