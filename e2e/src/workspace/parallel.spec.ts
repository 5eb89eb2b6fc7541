// @tier ci
import { formatShellWords } from '@das/kernel';
import { listLines, prepareComparison } from './against-parallel.js';

/** Each line runs with GNU parallel and with `das run` in the place of `RUN`. */
const succeeding = String.raw`
RUN gzip -kn ::: *.txt
find in -type f | sort | RUN 'tr a-z A-Z < {} > {//}/{/.}.up'
RUN ./tool.py -n {} ::: 1 2
RUN echo ::: '$HOME' '*' '; touch ran' "it's" '{}' '{#}' 'ü 日本'
export WORD=kept; RUN 'echo $WORD' ::: a
RUN 'sleep 0.{}; echo {}' ::: 3 0 1
true | RUN touch ran
printf 'in\0a b\nc\0' | RUN -0 ./tool.sh
RUN --header : --colsep , echo {b}-{a.} {} :::: pairs.csv
f() { echo "[$1]"; }; export -f f; RUN --env f,HOME -q f 'a  {}' ::: b
seq 400000 | RUN --pipe 'wc -l; echo {#}'
echo raw > $'\xe9;>ran'; RUN cat ::: ?\;*; RUN --dry-run cat ::: ?\;* | bash
RUN --tag 'printf "a\r\nb\n\nc"; : {}' ::: 'x y' z ::: 1
RUN --results r 'echo {1}; echo {2} >&2' ::: a/b 'c\d' ::: x
seq 30 | RUN -j1 'mkdir lock && echo {} {%} $PARALLEL_SEQ $PARALLEL_JOBSLOT >> order && rmdir lock'
RUN --retries 3 'echo x >> {}; test $(wc -l < {}) = 3' ::: a`;

const failing = String.raw`
seq 50 | RUN -j1 --halt now,fail=1 'echo {}; touch {}; test {} != 7'
RUN grep 3 ::: a.txt b.txt a.txt
RUN 'cp {} {}.copy' ::: a.txt missing b.txt
RUN no-such-program ::: a`;

const { run, compare } = prepareComparison();

describe('das run has the output, the files and the outcome of GNU parallel', () => {
  it.each([
    ...listLines(succeeding).map((line) => [line, true] as const),
    ...listLines(failing).map((line) => [line, false] as const),
  ])('%s', compare);
});

describe('das run', () => {
  it.each([
    ["das run 'echo hi; ls in; cat'", 'hi\nx.csv\n'],
    ["echo 'def map(x): return x' > f.py; das run f.py ::: 1 2.5 ::: 1.10", '[1,"1.10"]\n[2.5,"1.10"]\n'],
    ['das run --dry-run touch ::: new 2>&1; ls new', /^touch new\n# 1 item\n# nodes: node-1 \(4 slots\), node-2 /],
  ])('%s', async (line, output) => expect((await run(line)).stdout).toMatch(output));
});

it('no item becomes shell text or leaves the folder of --results', async () => {
  const items = ['$(>ran)', '`>ran`', ';>ran', '..', '../../ran', '/', '{}', '\t>ran'];
  const { hasSucceeded, tree } = await run(
    `das run --tag -v -t --joblog r.log --results r echo ::: ${formatShellWords(items)}`,
  );
  const files = Object.keys(tree).filter((path) => /(^|\/)(ran|stdout)$/.test(path));
  expect({ hasSucceeded, files }).toEqual({
    hasSucceeded: true,
    files: items.map(() => expect.stringMatching(/^project\/r\/1\/[^/]+\/stdout$/) as string),
  });
});
