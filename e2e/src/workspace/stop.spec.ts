// @tier release
import { until } from '../support/harness.js';
import { findProcesses } from '../support/processes.js';
import { type Terminal, machineForTests } from '../pages/machine.js';

/*
 * Each job has two parts of 20 items, which log their starts. The items 10 and 30 wait while the file `closed` exists. So both parts have
 * finished items that no commit contains when the job is stopped.
 */
const item = 'echo {} >> log; case {} in 10|30) while [ -e closed ]; do sleep 0.05; done;; esac; echo {}';
const script = `import os, time
def map(item, params):
    with open(params['folder'] + '/log', 'a') as log:
        log.write('%d\\n' % item)
    while item in (10, 30) and os.path.exists(params['folder'] + '/closed'):
        time.sleep(0.05)
    return item`;
const javaScript = `import { appendFileSync, existsSync } from 'node:fs';
export async function map(item) {
  appendFileSync('log', item + '\\n');
  while (item % 20 === 10 && existsSync('closed')) await new Promise((resolve) => setTimeout(resolve, 50));
  return item;
}`;
const parts = '--range 0:40 --set items-per-part=20';
const waitForStarts = (count: number) => `until [ $(wc -l < log) -ge ${count} ]; do sleep 0.05; done`;

const openTerminal = machineForTests('das up --nodes 1 --detach');

async function prepare(): Promise<Terminal> {
  const terminal = openTerminal();
  await terminal.shell(`touch closed log; chmod a+w log; cat > f.py <<'END'\n${script}\nEND
cat > f.mjs <<'END'\n${javaScript}\nEND
cat > item <<'END'\n${item}\nEND`);
  return terminal;
}

/** Checks that the stopped job has `finished` results, and that a retry repeats only the interrupted items. */
async function expectRetry({ folder, shell }: Terminal, finished = 20): Promise<void> {
  const isOwn = (pid: number): boolean => findProcesses('environ', `PWD=${folder}\0`).includes(pid);
  await until('no item runs', async () => !findProcesses('cmdline', '>> log; case').some(isOwn));
  expect(JSON.parse((await shell('das job last --json')).stdout)).toMatchObject({ items: { committed: finished } });
  const retried = await shell('rm closed; das retry last');
  expect(retried).toMatchObject({ code: 0, stdout: (await shell('seq 0 39')).stdout });
  expect((await shell('sort -n log | uniq -d')).stdout).toBe('10\n30\n');
}

describe('a stop keeps the finished items, so that only the interrupted ones run twice', () => {
  it.each([
    ['a function', 'f.py --param folder=$PWD', 22],
    ['a function in JavaScript', 'f.mjs', 22],
    ['a function in a sandbox', '--sandbox --write $PWD f.py --param folder=$PWD', 22],
    ['commands that overlap', '--items-per-slot 3 --command "$(cat item)"', 40],
    ['functions that overlap', '--items-per-slot 3 f.mjs', 40],
  ])('das cancel: %s', async (_, code, starts) => {
    const terminal = await prepare();
    const cancelled = await terminal.shell(
      `das run --detach ${parts} ${code}; ${waitForStarts(starts)}; das cancel last`,
    );
    expect(cancelled).toMatchObject({ code: 0, stdout: expect.stringContaining('is cancelled') as string });
    await expectRetry(terminal, starts - 2);
  });

  it('Ctrl-C, twice', async () => {
    const terminal = await prepare();
    const { code } = await terminal.shell(`set -m; das run ${parts} --command "$(cat item)" 2> err &
${waitForStarts(22)}; kill -INT $!; until grep -q Ctrl-C err; do sleep 0.05; done; kill -INT $!; wait $!`);
    expect(code).toBe(130);
    await expectRetry(terminal);
  });

  it('--halt now', async () => {
    const { shell } = await prepare();
    const failing = `if [ {} = 40 ] && [ -e closed ]; then ${waitForStarts(22)}; exit 1; fi`;
    const { stdout } =
      await shell(`das run --halt now ${parts.replace('40', '41')} --command '${failing}; '"$(cat item)" >&2
rm closed; das retry last | wc -l; sort -n log | uniq -d`);
    expect(stdout).toBe('41\n10\n30\n');
  });

  it('an item that ends in time is kept, and no further one starts', async () => {
    const { shell } = await prepare();
    // The byte at this position tells the worker about the stop.
    const waitForStop = 'until [ $(od -An -j16 -N1 -tu1 $DAS_WORKER_FOLDER/.das-progress) != 0 ]; do sleep 0.05; done';
    await shell(
      `das run --detach ${parts} --command 'echo {} >> log; ${waitForStop}'; ${waitForStarts(2)}; das cancel last`,
    );
    expect((await shell('sort -n log')).stdout).toBe('0\n20\n');
    expect(JSON.parse((await shell('das job last --json')).stdout)).toMatchObject({ items: { committed: 2 } });
  });
});
