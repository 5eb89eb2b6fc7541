// @tier release
// The options of GNU parallel that shape the output.
import { listLines, prepareComparison } from './against-parallel.js';

const { run, compare } = prepareComparison();

/** The times of a joblog differ from run to run. */
const showLog = 'cut -f 1,5- log; rm log';

const lines = String.raw`
RUN -v --tagstring '{#}:{.}\t' 'echo {}; echo e >&2' ::: a.b "it's" 2> >(grep -v -e '^job ' -e 'mnt namespace' > errors); wait $!
RUN -t --tag echo ::: a b 2>&1 > out | grep -v -e '^job ' -e 'mnt namespace'
RUN --tag -v ::: 'echo a' true
RUN -j 3 --tagstring {%} 'touch {%}; until [ -e 1 -a -e 2 -a -e 3 ]; do sleep 0.02; done; echo {%}' ::: a b c | sort
RUN --tag -n 2 seq ::: 1 200000 3 | cksum
RUN -k --bar --line-buffer --tag 'seq {}; printf end' ::: 3 1 2
RUN --results r/ --header : echo ::: n 1 ::: k 2
RUN --results 'r/{/}' gzip -cn ::: in/x.csv; RUN --results 's/{#}/' -n 2 echo ::: a b c
RUN --joblog log 'echo {}; kill -{} $$' ::: 0 15; RUN --joblog +log echo ::: 'a b'; ${showLog}
RUN --joblog log 'exit {}' ::: 0 1; RUN --resume --joblog log 'echo {#}; exit {}' ::: 0 1 0; ${showLog}
RUN --joblog log echo ::: a b c d; sed -i 4d log; for n in 1 2; do RUN --resume --joblog log echo $n ::: a b c d; done; ${showLog}
RUN --joblog log 'exit {}' ::: 0 0 1 2; sed -i 5d log; RUN --resume --joblog log echo ::: 0 0 1 2; ${showLog}
PARALLEL_HOME=$(echo ~/work-1) parallel --will-cite -k --joblog log 'echo {#}; test -e {}' ::: . 'a b' ..; touch 'a b'; RUN --resume-failed --joblog log 'echo {#}; test -e {}' ::: . 'a b' .. .; ${showLog}`;

it.each(listLines(lines))('%s', (line) => compare(line, true));

it.each([
  ['stay', ':'],
  ['leave the input', 'rm'],
])('--resume prints what a closed output has lost, if the items %s', async (_, action) => {
  const command = `'until [ {} = 1.in -o -e closed ]; do sleep 0.02; done; echo {} | tee -a ran; ${action} {}; [ {} != 2.in ]'`;
  const line = `das run -j 1 --joblog log --resume ${command} ::: *.in`;
  const { stdout } = await run(`touch {1..4}.in; ${line} | { head -n 1; exec <&-; touch closed; }
touch 5.in; ${line} > /dev/full; touch 6.in; ${line}; cat ran; wc -l < log; rm log`);
  expect(stdout).toBe(`${'1.in\n2.in\n3.in\n4.in\n5.in\n6.in\n'.repeat(2)}7\n`);
});

it.each([
  ['a list', '', 'gzip -k ::: *.in'],
  ['a pipe', 'ls *.in |', 'gzip -k'],
  ['a sandbox', '', '--sandbox cat ::: *.in'],
])('a joblog of a renamed folder skips no item whose number has moved, for %s', async (_, pipe, words) => {
  const line = `${pipe} das run --joblog log --resume ${words}`;
  const { stdout } = await run(`mkdir old; cd old; touch {1,2}.in; ${line}; cd ..; mv old new; cd new
touch 3.in; ${line}; wc -l < log; cd ..; mv new last; cd last
rm 1.in; touch 4.in; ${line} 2>&1 | grep -o 'item 1 is now'; wc -l < log
${line.replace('--resume', '--resume --yes')}; echo $?; cd ..; rm -r last`);
  expect(stdout).toBe('4\nitem 1 is now\n4\n0\n');
});

it('a removed line of a joblog stands for its item, whatever its number is now', async () => {
  const line = 'das run --joblog log --resume echo :::';
  const { stdout } = await run(`${line} a b c > /dev/null; sed -i 2d log; ${line} d; ${line} d c b a; rm log`);
  expect(stdout).toBe('d\na\n');
});

it.each(['', '--sandbox'])('the last line counts the failures that a joblog skips %s', async (flag) => {
  const line = `das run ${flag} --joblog log --resume 'exit {}' ::: 0 1 2`;
  const { stdout } = await run(`${line}; ${line} 2>&1 | tail -n 1; rm log`);
  expect(stdout).toMatch(/ ended in .*: 1 item.*; skipped 2 failed items, which --resume-failed runs again/);
});

it('a retry has the tags, the joblog and the folder of its job', async () => {
  const command = `'echo {}; test {} = a -o -e fixed' ::: a b`;
  const { stdout } =
    await run(`das run --tag --joblog ../log ${command} > /dev/null; das run --results r ${command}; touch fixed
das retry last; cat r/1/b/stdout; das retry $(das jobs | awk 'NR == 4 { print $1 }'); cut -f 1,7 ../log`);
  expect(stdout).toBe('b\na\ta\nb\tb\nSeq\tExitval\n1\t0\n2\t1\n2\t0\n');
});

it.each(['--line-buffer', '-u'])('%s prints the lines of all items while they run', async (flag) => {
  const command = `'echo {}; until [ -e read ]; do sleep 0.02; done; echo end'`;
  const { stdout } = await run(
    `das run ${flag} ${command} ::: a b | { read one; read two; echo $one$two; touch read; cat; }`,
  );
  expect(stdout).toMatch(/^(ab|ba)\nend\nend\n$/);
});

it('a job that resumes from a joblog does not replace the file of -o by a part', async () => {
  const { stdout } = await run(`
    das run --joblog log -o out 'echo {}; exit {}' ::: 0 1
    das run --resume-failed --joblog log -o out echo ::: 0 1 2>&1 | grep -o 'without the skipped items'
    cat out; rm log`);
  expect(stdout).toBe('without the skipped items\n0\n1\n');
});
