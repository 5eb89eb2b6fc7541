// @tier release
// @needs procps
// The result of a command is its bytes and its exit code. Outputs go to files, because the comparison reads these as bytes.
import { needs } from '@das/testing/run';
import * as fc from 'fast-check';
import { type Terminal, machineForTests } from '../pages/machine.js';
import { runOnFreshRemoteNode, saveHome } from './differential.js';

needs('parallel');

/** Each line runs with GNU parallel and with `das run` in the place of `RUN`. */
const lines = String.raw`
RUN grep -l needle ::: f/*
RUN 'seq {} | gzip -1n; exit 3' ::: 200000 5
RUN 'seq {} >&2; seq {}; exit 1' ::: $(seq 9000 9030)
RUN 'printf {}; kill -9 $$' ::: a b`
  .trim()
  .split('\n');

const setup = 'mkdir f; for n in $(seq 101 160); do echo hay > f/$n; done; echo needle > f/155';

const openTerminal = machineForTests();
let terminal: Terminal;
beforeAll(() => saveHome((terminal = openTerminal()), { setup }));

async function run(line: string, program: string) {
  const own = line.replace('RUN', program);
  const { stdout, tree } = await runOnFreshRemoteNode(terminal, {}, `{ ${own}; } > out 2> errors; echo $(($? == 0))`);
  return { hasSucceeded: stdout, out: tree['project/out'] };
}
const runParallel = (line: string) =>
  run(`export PARALLEL_HOME=${terminal.folder}; ${line}`, 'parallel --will-cite -k');
const inProject = async (line: string) => (await runOnFreshRemoteNode(terminal, {}, line)).stdout;

describe('das run prints the bytes of GNU parallel', () => {
  it.each(lines)('%s', async (line) => {
    expect(await run(line, 'das run')).toEqual(await runParallel(line));
  });

  it('in a sandbox, which runs a failed item three times', async () => {
    const line = `RUN 'seq {} | gzip -1n; test {} != 5' ::: 200000 5 3`;
    expect(await run(line, 'das run --sandbox --set retry-delay=0s')).toEqual(await runParallel(line));
  });

  it.each(['', '--items-per-slot 4'])('for random bytes and exit codes: %s', async (flags) => {
    const outcomes = await fc.sample(
      fc.tuple(fc.uint8Array(), fc.uint8Array(), fc.constantFrom(0, 0, 1, 2, 127, 255)),
      { numRuns: 40 },
    );
    const toOctal = (bytes: Uint8Array) =>
      Array.from(bytes, (byte) => `\\${byte.toString(8).padStart(3, '0')}`).join('');
    const scripts = outcomes.map(
      ([out, err, code]) => `printf "${toOctal(out)}"; printf "${toOctal(err)}" >&2; exit ${code}`,
    );
    const items = ['true', ...scripts].map((script) => `'${script}'`).join(' ');
    const printed =
      await inProject(`PARALLEL_HOME=${terminal.folder} parallel --will-cite -k bash -c ::: ${items} > out 2> err
das run ${flags} bash -c ::: ${items} > own-out 2> own-err; cmp out own-out
das results last > later-out 2> later-err; cmp out later-out; cmp -n $(wc -c < err) err later-err`);
    expect(printed).toBe('');
  });
});

it('standard error in a file is complete, unlabelled and in the order of the items, and the verdict comes last', async () => {
  const printed = await inProject(`das run 'seq {} >&2; exit 2' ::: 5000 300000 2> errors
cat <(seq 5000) <(seq 300000) | cmp - <(grep -x '[0-9]*' errors); sed -n '/^error: job/,$p' errors`);
  expect(printed).toMatch(/^error: job \S+ failed.*\n.*exit code 2.*\n {2}at: item 1, .*\n {2}item: 5000\n {4}4981\n/);
});

it('prints the first items while a later one runs, and keeps them after a cancellation', async () => {
  const printed =
    await inProject(`das run 'echo {}; test {} != 3 || sleep 600' ::: 1 2 3 > >(head -n 2; das cancel last >&2; cat) 2> /dev/null
echo $?; das results last 2> /dev/null`);
  expect(printed).toBe('1\n2\n130\n1\n2\n');
});

it('a closed pipe cancels the job, and lets its running items end', async () => {
  const command = `'echo {}; until [ {} = 1 -o -e read ]; do sleep 0.01; done; [ {} -lt 3 ] || { touch {}.running; sleep 3; rm {}.running; }'`;
  const printed = await inProject(`das run ${command} ::: $(seq 50) | { head -n 1; exec <&-; touch read; }
echo \${PIPESTATUS[0]}; das job last | grep ^state; find . -name '*.running'`);
  expect(printed).toMatch(/^1\n141\nstate +cancelled\n$/);
});

it('a full disk for the output is a clear error, and keeps the finished items', async () => {
  const printed = await inProject('das run echo ::: a 2>&1 > /dev/full; das results last');
  expect(printed).toMatch(
    /error: standard output cannot be written \(no space left.*\n.*finished items are kept.*\na\n$/,
  );
});

it('ends early only if the shell cannot run the first 20 items', async () => {
  const printed = await inProject(`das run 'sleep 0.01; ./missing-{}' ::: $(seq 5000) 2>&1 | grep hint:`);
  expect(printed).toContain('so the job ended early');
});

it('the forms with JSON, a table, a file and --resume have failed and binary output too', async () => {
  const command = String.raw`'case {} in text) echo a; echo b >&2; exit 3;; bytes) printf "\377";; *) seq 300000;; esac'`;
  const printed = await inProject(`das run -o out --with-items ${command} ::: text bytes 2> /dev/null; cat out
das results last --json 2> /dev/null; das failures last --json | grep -o '"output.*'
das results last -o out.csv 2> /dev/null; cat out.csv
das run --resume -o ../first ${command} ::: bytes large; cmp ../first <(printf '\\377'; seq 300000)
das run --resume ${command} ::: large bytes 2> ../note | cmp - <(seq 300000; printf '\\377'); grep -c 'resumed 2 of 2' ../note`);
  const error = '"code":"COMMAND_FAILED","message":"the command ended with exit code 3 after printing: b"';
  const bytes = '{"$bytes":1,"base64":"/w=="}';
  expect(printed.split('\n')).toEqual([
    `{"item":"text","result":"a","exitCode":3,"stderr":"b","$error":{${error}}}`,
    `{"item":"bytes","result":${bytes},"exitCode":0}`,
    `{"stdout":"a\\n","stderr":"b\\n","exitCode":3,"error":{${error}}}`,
    `{"stdout":${bytes},"stderr":"","exitCode":0}`,
    '"output":{"stdout":"a\\n","stderr":"b\\n","exitCode":3}}}',
    'item,result,exitCode,stderr,$error',
    'text,a,3,b,the command ended with exit code 3 after printing: b',
    'bytes,"{""$bytes"":1,""base64"":""/w==""}",0,,',
    '1',
    '',
  ]);
});
