// @tier always
import { formatShellWords } from '@das/kernel';
import { needs } from '@das/testing/run';
import fc from 'fast-check';
import { type Terminal, machineForTests } from '../pages/machine.js';
import { runOnFreshCopy, saveHome } from './differential.js';

needs('parallel');

/** Each line runs with GNU parallel and with `das run` in the place of `RUN`. */
const succeeding = String.raw`
RUN echo ::: a b c
RUN gzip -kn ::: *.txt
RUN gzip -kn ::: 'two words.txt'
ls *.txt | RUN gzip -kn
ls *.txt | RUN 'cp {} {.}.bak'
RUN wc -l < list
find in -type f | sort | RUN 'tr a-z A-Z < {} > {//}/{/.}.up'
RUN sort -r -o {.}.sorted {} ::: a.txt b.txt
RUN gzip -cn {} '>' {}.gz ::: a.txt b.txt
RUN cat {} '| wc -c' ::: *.txt
RUN 'wc -l <' ::: a.txt b.txt
RUN 'echo first; cat' ::: a.txt b.txt
RUN -k echo --json --version -h ::: x
RUN ./tool.sh -o --output -q ::: a b
RUN ./tool.sh {/} '&&' echo done ::: in/x.csv
RUN ./tool.py -n {} ::: 1 2
RUN python3 tool.py ::: 'a b' c
RUN "printf '[%s]\n' {.} {/} {//} {/.}" ::: a.tar.gz .rc d/.rc d.e/f d/ d/e/ / a. d//e /a .. //a ''
RUN echo {#} ::: a b c
seq 12 | RUN echo {#}:{}
RUN echo ::: a b ::: 1 2 3
RUN echo {2}-{1} ::: a b ::: 1 2
RUN echo {1.} {2/} {3//} {-1/.} {-3} ::: a.x ::: d/b.y e/c ::: f/g.z
RUN "printf '[%s]\n' x{}y {.}" ::: 'a b.c' ::: d.e f
RUN ./tool.sh x{}y ::: 'a b' ::: c d
RUN 'echo {1} > {2}-{1}.out' ::: 20 50 ::: 0 0.10
RUN echo {1} {1.} {-1} ::: a.b c.d
seq 2 | RUN echo {1}
RUN {1} {2} ::: cksum md5sum ::: a.txt
RUN echo ::: 007 1.10 1e3 true null '{"a": 1}' '[1]'
printf '007\n{"a": 1}\n\na,b\n' | RUN echo
RUN ./tool.sh ::: -n -O2 --fast - -- -1
RUN echo ::: '$HOME' '*' '; touch ran' "it's" '{}' '{#}' 'ü 日本'
RUN echo ::: a a a
RUN echo {} {} ::: {1..3}
RUN 'echo $(( {} * {} ))' ::: 2 3
RUN 'f={}; echo ${'${f%.txt}'} $f' ::: a.txt
RUN 'cp {}{,.old}' ::: a.txt
RUN "awk '{print \$1 + 1}'" ::: a.txt b.txt
RUN 'for n in 1 2; do echo {}$n; done' ::: a b
RUN 'mkdir -p out/{} && cd out/{} && echo {#} > n' ::: a b
export WORD=kept; RUN 'echo $WORD' ::: a
RUN WORD={} printenv WORD ::: a b
RUN 'echo {} >&2' ::: a b
RUN 'sleep 0.{}; echo {}' ::: 3 0 1
RUN bash -c ::: 'echo a' 'echo b > b.out'
mkdir cat; RUN cat ::: a.txt
true | RUN touch ran
RUN touch ran :::`;

const failing = String.raw`
RUN false ::: a
RUN grep 3 ::: a.txt b.txt a.txt
RUN 'cp {} {}.copy' ::: a.txt missing b.txt
RUN no-such-program ::: a`;

/** Arguments of GNU parallel that are refused, a part of the hint, and the arguments to which the hint leads. */
const habits = [
  ['echo :::: list', '--input FILE', '--input list echo'],
  ['echo ::: a b :::+ 1 2', '--input pairs.csv echo {a} {b}', '--input pairs.csv echo {a} {b}'],
  ["echo '{= s/[.].*// =}' ::: a.b.c", 'f={}; echo ${f%%.*}', "'f={}; echo ${f%%.*}' ::: a.b.c"],
  [`"sh -c 'echo {}'" ::: a`, `sh -c 'echo "$1"' sh {}`, String.raw`"sh -c 'echo \"\$1\"' sh {}" ::: a`],
  ["--quote echo 'a  b' ::: c", '--command -- PROGRAM', "--command -- echo 'a  b' ::: c"],
  ['--pipe tr 1 x < a.txt', 'use --line-by-line', '--line-by-line tr 1 x < a.txt'],
  ['echo ::: --json', 'put -- before the command', '-- echo ::: --json'],
] as const;

const files = {
  'project/a.txt': '1\n3\n2\n',
  'project/b.txt': '5\n4\n',
  'project/two words.txt': '6\n',
  'project/list': 'a.txt\ntwo words.txt\n',
  'project/pairs.csv': 'a,b\na,1\nb,2\n',
  'project/in/x.csv': 'x\n',
  'project/tool.sh': `#!/bin/sh\nprintf '<%s>\\n' "$@"\n`,
  'project/tool.py': '#!/usr/bin/env python3\nimport sys\nprint(sys.argv[1:])\n',
};

const openTerminal = machineForTests();
let terminal: Terminal;
beforeAll(() => saveHome((terminal = openTerminal()), { files, setup: 'chmod +x tool.*' }));

const listLines = (text: string): string[] => text.trim().split('\n');

async function run(line: string) {
  const { code, ...rest } = await runOnFreshCopy(terminal, {}, line);
  return { hasSucceeded: code === 0, ...rest };
}

/** GNU parallel keeps files in its home, which is not part of the result. */
const runParallel = (line: string) =>
  run(`export PARALLEL_HOME=${terminal.folder}\n${line.replace('RUN', 'parallel --will-cite --keep-order')}`);

describe('das run has the output, the files and the outcome of GNU parallel', () => {
  it.each([
    ...listLines(succeeding).map((line) => [line, true] as const),
    ...listLines(failing).map((line) => [line, false] as const),
  ])('%s', async (line, hasSucceeded) => {
    const expected = await runParallel(line);
    expect(expected).toMatchObject({ hasSucceeded });
    expect(await run(line.replace('RUN', 'das run'))).toEqual(expected);
  });

  it.each(habits)('after the hint for %s', async (refused, hint, corrected) => {
    expect(await terminal.shell(`cd ~/project; das run ${refused}`)).toEqual({
      code: 2,
      stdout: '',
      stderr: expect.stringContaining(hint) as string,
    });
    expect(await run(`das run ${corrected}`)).toEqual(await runParallel(`RUN ${refused}`));
  });
});

describe('no item is run as shell text', () => {
  const attacks = [
    '$(>ran)',
    '`>ran`',
    'a[$(>ran)]',
    ';>ran;',
    '\n>ran\n',
    '{}',
    '{1}',
    '{#}',
    '${HOME}',
    '-o',
    '::: ',
  ];
  const pieces = fc.array(fc.constantFrom(...attacks, ...Array.from(' \t\'"\\*?[]&~#!)}|/aü')), { maxLength: 6 });
  const items = fc.sample(pieces, 40).map((piece) => piece.join(''));

  it.each([
    [`"printf '<%s>\\n'"`, ''],
    ['./tool.sh', ''],
    [`'./tool.sh "{1}" | cat; : $(echo {})'`, '::: x'],
  ])('das run %s ::: ITEM… %s', async (command, more) => {
    const { stdout, tree } = await run(`das run ${command} ::: ${formatShellWords(items)} ${more}`);
    expect([stdout, tree['project/ran']]).toEqual([items.map((item) => `<${item}>\n`).join(''), undefined]);
  });

  it('a name that is not UTF-8 is refused after :::, and works with --files', async () => {
    const { stdout } = await run(
      String.raw`echo raw > $'\xe9;>ran'; das run cat ::: ?\;* 2>&1; das run --files ?\;* -- cat`,
    );
    expect(stdout).toMatch(/is not UTF-8[^]*--files FILE… -- COMMAND\nraw\n$/);
  });
});

describe('das run', () => {
  it.each([
    ["das run 'echo hi; ls in; cat'", 'hi\nx.csv\n'],
    ['seq 8 11 | das run --line-by-line tr 0-9 a-j', 'i\nj\nba\nbb\n'],
    ['das run --sample 2 echo ::: a b c', 'a\nb\n'],
    ["echo 'def map(x): return x' > f.py; das run f.py ::: 1 2.5 ::: 1.10", '[1,"1.10"]\n[2.5,"1.10"]\n'],
    ['das run --dry-run touch ::: new; ls new', /^touch new\n# 1 item\n# nodes: node-1 \(4 slots\), node-2 /],
  ])('%s', async (line, output) => expect((await run(line)).stdout).toMatch(output));
});
