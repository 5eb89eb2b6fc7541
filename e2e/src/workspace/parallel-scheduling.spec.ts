// @tier release
// @needs procps
import { listLines, prepareComparison } from './against-parallel.js';

const files = {
  // Holds the job slot, and fails if another item has it. Then waits until N items have started, so fewer workers would never end.
  'project/meet.sh': `mkdir slot-$PARALLEL_JOBSLOT || exit; touch came-$PARALLEL_SEQ
until [ $(ls -d came-* | wc -l) -ge $1 ]; do sleep 0.1; done
rmdir slot-$PARALLEL_JOBSLOT; test $PARALLEL_JOBSLOT -le $1`,
  // The writer begins only after `das run` has ended.
  'project/late.sh': 'seq 5000 > >(until [ -e go ]; do sleep 0.05; done; cat > $1.part; mv $1.part $1.out)',
};

/** Each line runs with GNU parallel and with `das run` in the place of `RUN`. The cluster has two nodes with four slots each. */
const succeeding = String.raw`
seq 9 | RUN -P 3 'test {%} = $PARALLEL_JOBSLOT && bash meet.sh 3'
RUN -j1 --slotreplace SLOT 'echo $((SLOT - 1)) {%}' {} ::: a b
seq 11 | RUN -j0 bash meet.sh 11
RUN -j1 --delay 2.5 'date +%s%N >> t; : {}' ::: a b c; awk 'NR > 1 { print ($1 - t > 8.4e8) } { t = $1 }' t; rm t
f() { RUN echo $1 ::: x y; }; g() { RUN f ::: $1.1 $1.2; }; export -f f g; RUN -j2 g ::: a b
f() { touch $1; until [ -e 8 ]; do sleep 0.1; done; RUN echo $1 ::: x; }; export -f f; seq 9 | RUN -j8 f
RUN 'bash late.sh {} > {}.log 2>&1' ::: a; sleep 1; touch go; until [ -e a.out ]; do sleep 0.05; done`;

const failing = String.raw`
seq 50 | RUN -j1 --halt-on-error soon,fail=3 'touch {}; test $(({} % 5)) != 0'
seq 50 | RUN -j1 --halt now,fail=5% 'touch {}; test $(({} % 5)) != 0'
RUN --halt now,fail=2 'touch {}; test {} != a' ::: a b c
RUN -j2 --halt 1 'touch {}; case {} in a) until [ -e b ]; do sleep 0.1; done; exit 1;; b) sleep 3; touch late;; esac' ::: a b c
RUN --retries 2 'echo x >> {}; false' ::: a
RUN --timeout 8 'echo x >> {}; sleep {}; echo {}' ::: 0 600`;

const { run, compare } = prepareComparison(files);

describe('das run schedules its items as GNU parallel does', () => {
  it.each([
    ...listLines(succeeding).map((line) => [line, true] as const),
    ...listLines(failing).map((line) => [line, false] as const),
  ])('%s', compare);
});

describe('das run', () => {
  it.each([
    ['-j50%', 4],
    ['-j -1', 6],
    ['-j2 --items-per-slot 3', 6],
  ])('%s runs %d items at once on two nodes', async (flags, count) => {
    expect(await run(`seq ${2 * count} | das run ${flags} bash meet.sh ${count}`)).toMatchObject({
      hasSucceeded: true,
    });
  });

  it('kills what the finished items have left running if the job is cancelled', async () => {
    const item = 'sleep 601 > /dev/null 2>&1 & echo $! > {}.pid; test {} = a || sleep 600';
    const { stdout } = await run(`das run --detach '${item}' ::: a b >&2
until [ -s a.pid -a -s b.pid ]; do sleep 0.05; done; das cancel last >&2
while ps -p $(cat a.pid),$(cat b.pid) >&2; do sleep 0.05; done; echo gone`);
    expect(stdout).toBe('gone\n');
  });
});

it('das retry has the same options', async () => {
  const { stdout } = await run(
    `das run 'echo x >> {}; false' ::: a; das retry last -j1 --retries 2 --halt 2; wc -l < a`,
  );
  expect(stdout).toBe('3\n');
});
