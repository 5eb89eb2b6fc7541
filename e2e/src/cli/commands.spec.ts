// @tier ci
import { Gate } from '../support/gate.js';
import { lines, clusterForTests, shared, until, parseLines } from '../support/harness.js';
import { findProcesses, readStatus } from '../support/processes.js';

const command = (text: string, filename = 'command') => ({ language: 'command', filename, text });

describe('a job that is a command', () => {
  const running = clusterForTests(shared.threeNodes);

  it('reads items as lines and writes results as lines, which every node returns in order', async () => {
    const input = lines(20_000, (n) => `line ${n}`);
    const job = await running.node(1).upload({ code: command('tr a-z A-Z'), input: { format: 'ndjson' } }, input);
    expect(job).toMatchObject({ name: 'tr' });
    expect(await running.waitForEnd(job.id)).toMatchObject({ state: 'succeeded', items: { committed: 20_000 } });
    const results = parseLines(await running.node(2).results(job.id));
    expect(results).toEqual(Array.from({ length: 20_000 }, (_, n) => `LINE ${n}`));
  });

  it('loses no result if its worker is killed', async () => {
    using gate = new Gate();
    const text = `while read x; do while [ $x = 50 -a -e ${gate.file} ]; do sleep 0.05; done; echo $x; done`;
    const submission = { code: command(text), input: { range: [0, 400] }, itemsPerPart: 400, ...gate.options };
    const job = await running.node(1).submit(submission);
    const findShells = (): number[] => findProcesses('cmdline', gate.file);
    const victim = await until('the command runs', async () => {
      const shells = findShells();
      return shells.map((pid) => Number(readStatus(pid, 'PPid'))).find((pid) => pid > 1 && !shells.includes(pid));
    });
    process.kill(victim, 'SIGKILL');
    gate.open();
    expect(await running.waitForEnd(job.id)).toMatchObject({
      state: 'succeeded',
      items: { committed: 400, failed: 0 },
    });
    expect(parseLines(await running.node(2).results(job.id))).toEqual(Array.from({ length: 400 }, (_, n) => String(n)));
    await until('all processes of the command have exited', async () => findShells().length === 0);
  });

  it('runs a program once for each item, with the item as an argument, and reports the item that fails', async () => {
    const job = await running.runJob({
      code: command('', 'test'),
      command: {
        run: 'words',
        words: ['sh', '-c', '[ "$1" = 7 ] && { echo "no sevens" >&2; exit 9; }; echo "<$1>"', 'x', '{}'],
      },
      input: { range: [0, 10] },
      retries: 1,
      tolerate: 1,
    });
    expect(job).toMatchObject({ state: 'succeeded', items: { committed: 9, failed: 1 } });
    const results = parseLines(await running.node(1).results(job.id));
    expect(results[3]).toEqual({ stdout: '<3>\n', stderr: '', exitCode: 0 });
    expect(results[7]).toMatchObject({
      $error: { item: 7, message: 'the command ended with exit code 9 after printing: no sevens' },
    });
  });

  it('is rejected if the shell cannot parse it', async () => {
    const refused = running.node(1).submit({ code: command('if true; then\necho x\n'), input: { items: [1] } });
    await expect(refused).rejects.toMatchObject({ status: 400, problem: { code: 'SCRIPT_SYNTAX' } });
  });
});
