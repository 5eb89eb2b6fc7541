// @tier ci
import { listLines, prepareComparison } from './against-parallel.js';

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
  ["echo '{= s/[.].*// =}' ::: a.b.c", 'f={}; echo ${f%%.*}', "'f={}; echo ${f%%.*}' ::: a.b.c"],
  ['echo ::: --json', 'put -- before the command', '-- echo ::: --json'],
] as const;

const { run, runParallel, compare, shell } = prepareComparison();

describe('das run has the output, the files and the outcome of GNU parallel', () => {
  it.each([
    ...listLines(succeeding).map((line) => [line, true] as const),
    ...listLines(failing).map((line) => [line, false] as const),
  ])('%s', compare);

  it.each(habits)('after the hint for %s', async (refused, hint, corrected) => {
    expect(await shell(`cd ~/project; das run ${refused}`)).toEqual({
      code: 2,
      stdout: '',
      stderr: expect.stringContaining(hint) as string,
    });
    expect(await run(`das run ${corrected}`)).toEqual(await runParallel(`RUN ${refused}`));
  });
});

describe('das run', () => {
  it.each([
    ["das run 'echo hi; ls in; cat'", 'hi\nx.csv\n'],
    ['seq 8 11 | das run --line-by-line tr 0-9 a-j', 'i\nj\nba\nbb\n'],
    ['das run --sample 2 echo ::: a b c', 'a\nb\n'],
    ["echo 'def map(x): return x' > f.py; das run f.py ::: 1 2.5 ::: 1.10", '[1,"1.10"]\n[2.5,"1.10"]\n'],
    ['das run --dry-run touch ::: new 2>&1; ls new', /^touch new\n# 1 item\n# nodes: node-1 \(4 slots\), node-2 /],
  ])('%s', async (line, output) => expect((await run(line)).stdout).toMatch(output));
});
