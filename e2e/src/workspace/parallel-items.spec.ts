// @tier release
import * as fc from 'fast-check';
import { listLines, prepareComparison } from './against-parallel.js';

/** The GNU options about items and placeholders. `gnu-parallel/expansions.spec.ts` compares more of their combinations, without a cluster. */
const lines = String.raw`
RUN 'echo {1..{}} {{}..4}' ::: 3 02 x 'a b'
RUN "echo '{}' '<{.}>' \$'{#}\t.'; awk 'BEGIN {print \${}}' < /dev/null" ::: 1.0 0
printf 'a,b\n1,2\r\n\xef\xbb\xbf\n' | RUN 'printf %s {} | od -c' && gzip -cn a.txt | tr -d '\0' | RUN 'printf %s {} | od -c'
printf 'echo a; echo b > b.out\n\ncat a.txt\n' | RUN
RUN ::: 'echo a |' 'echo b |' ::: 'tr a-z A-Z' && RUN {} ::: 'echo $0 > /dev/null; echo c'
RUN --header : 'echo {x} "{y/}"' ::: x 1 2 ::: y d/a b
RUN -a list wc -l {1} {2} :::: <(echo b.txt) && RUN echo :::: list a.txt ::::+ b.txt
seq 7 | RUN -X ./tool.sh ./{}.x end && seq 7 | RUN -m echo x{}y && seq 2000 | RUN --xargs 'printf "%s\n" {} | cksum'
RUN -q printf '%s;  $x\n' 'a {} b' '' ::: "it's"
RUN -q {} ::: 'echo > ran'; RUN -q -n2 ::: echo 'a;b'
RUN --wd new/{} --nice 7 --tmpdir /var/tmp 'nice > n; echo {}' ::: a && RUN --wd in ::: ls
seq 10 | RUN --pipe -N4 --header : cksum && seq 10 | RUN --pipe -L3 --block 10 wc -l && true | RUN --pipe wc
seq 30000 | gzip -n > z; RUN --pipe --block 20k --recend '' cksum < z
seq 100 > n; RUN --pipepart -a n --block 100 wc -c && RUN --cat -N60 'wc -l < {}' < n
seq 3 | RUN -k --line-buffer -N2 echo`;

const { run, compare } = prepareComparison();

it.each(listLines(lines))('das run equals GNU parallel: %s', (line) => compare(line, true));

describe('das run', () => {
  it.each([
    ['seq 5 | das run --sandbox --pipe -N3 wc -l', '3\n2\n'],
    ['das run --input <(ls) echo {a} 2> /dev/null; echo $?', '2\n'],
    ['yes | das run --sample 2 echo; yes | das run --sample 1 --pipe -N3 wc -l', 'y\ny\n3\n'],
    ['seq 3 | das run --follow -N2 echo {2} {1}', '2 1\n3\n'],
    [`das run --input list 'echo "%{code}" '"'{.}'"`, '%{code} a\n%{code} two words\n'],
    [`das run --input list 'awk "END{print NR}"'`, '3\n1\n'],
    ['das run --input pairs.csv echo {b}; das run --input <(echo a,b,c; echo d,e,f) echo {a}', '1\n2\nd\n'],
    ["das run -N2 'echo {2}; test -e ok' ::: a b > /dev/null; touch ok; das retry last", 'b\n'],
  ])('%s', async (line, stdout) => expect(await run(line)).toMatchObject({ stdout }));
});

describe('no item is run as shell text', () => {
  const attacks = ['$(>ran)', '`>ran`', 'a[$(>ran)]', ';>ran;', '\n>ran\n', '{}', '{1}', '${HOME}', '-o', '::: ', '1'];
  const texts = fc.constantFrom(...attacks, ...Array.from(' \t\'"\\*?[]&~#!)}|/aü')).map((text) => Buffer.from(text));
  const bytes = fc.integer({ min: 2, max: 255 }).map((byte) => Buffer.of(byte));
  let hex = '';
  let prelude = '';
  beforeAll(async () => {
    const drawn = await fc.sample(fc.array(fc.oneof(texts, bytes), { maxLength: 6 }), { numRuns: 24 });
    const items = drawn.map((pieces) => Buffer.concat(pieces));
    const words = items.map((item) => `$'${item.toString('hex').replaceAll(/../g, '\\x$&')}'`).join(' ');
    hex = Buffer.concat(items.flatMap((item) => [Buffer.from('<'), item, Buffer.from('>')])).toString('hex');
    // `show` prints the bytes of each argument.
    prelude = `show() { printf '<%s>' "$@" | od -An -v -tx1; }; export -f show; printf '%s\\0' ${words} > items; set -- ${words}`;
  });

  it.each([
    '-0 show ::: "$@"',
    '-0 show < items',
    '-0 "show \\$\'{1}\'" :::: items',
    `-0 'show "{1}" | cat; : $(echo {}) {1..{1}}' :::: items :::+ {1..24}`,
    '-0 -q show :::: items',
    '-0 -I @ show @ :::: items',
    '-0 -n5 show :::: items',
    `-0 -X "show ''{}\\"\\";true" :::: items`,
    `-0 -N2 'show {1} "{2}"' :::: items`,
    '-0 --link show {1} :::: items ::: a b',
    "-0 --colsep '\\x01' --trim n show :::: items",
    "-0 --header : --colsep '\\x01' --trim n show {name} < <(printf 'name\\0'; cat items)",
    "-d '\\001' show < <(tr '\\0' '\\1' < items)",
    '-0 --wd in --nice 19 show :::: items',
  ])('das run %s', async (line) => {
    const { stdout, tree } = await run(`${prelude}\ndas run ${line}`);
    expect(stdout.replaceAll(/\s/g, '')).toEqual(hex);
    expect(Object.keys(tree).filter((path) => path.endsWith('ran'))).toEqual([]);
  });

  it('the blocks of --pipe are exact', async () => {
    const input = Buffer.from(
      (await fc.sample(fc.uint8Array({ minLength: 3_000, maxLength: 3_000 }), { numRuns: 1 }))[0] ?? [],
    );
    const { stdout } = await run(
      `base64 -d <<< ${input.toString('base64')} | das run --pipe --block 700 od -An -v -tx1`,
    );
    expect(stdout.replaceAll(/\s/g, '')).toBe(input.toString('hex'));
  });
});
