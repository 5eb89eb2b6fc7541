// @tier ci
import { chmodSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import type { CommandSpec } from '@das/contracts';
import { createTestFolder } from '@das/testing/folder';
import type { Overlap, Work } from '../ports/work.js';
import { benchHarness } from '../testing/bench-harness.js';
import { plainCommand } from '../testing/limited.js';
import { useWorkers } from '../testing/runtime-harness.js';
import { mapRange, runPart } from '../testing/runtime-parts.js';

interface Options extends Pick<Partial<Work>, 'range'> {
  readonly finished?: readonly object[];
  readonly command?: Partial<CommandSpec>;
  readonly overlap?: Overlap;
}

const overlap: Overlap = { runningMax: 2, startedMax: 16 };
const toBase64 = (text: string): string => Buffer.from(text).toString('base64');
const createResult = (text: string) => ({ ending: { exitCode: 0 }, stdout: toBase64(text) });

describe('the journal of a worker', () => {
  const workers = useWorkers(() => benchHarness({ how: 'fork' }));
  let folder = '';
  let path = '';
  let stopFile = '';

  beforeEach(() => {
    folder = createTestFolder();
    path = join(folder, 'journal');
    stopFile = join(folder, 'stop');
    writeFileSync(path, '.\n');
    writeFileSync(stopFile, '');
    for (const file of [folder, path, stopFile]) chmodSync(file, 0o777);
  });

  async function run(text: string, { finished = [], command, ...more }: Options = {}) {
    const replay = join(folder, 'replay');
    writeFileSync(replay, JSON.stringify(finished));
    const code = { language: 'command', filename: 'a.sh', text: `cd ${folder}; ${text}`, node: 'node-1' } as const;
    const { worker } = await workers.load({ ...code, command: { ...plainCommand, perItem: true, ...command } });
    return runPart(worker, { ...mapRange(0, 3), journal: { path, stopFile, replay, isShared: true }, ...more } as Work);
  }

  function readRecords(): object[] {
    const lines = readFileSync(path, 'latin1').split('\n');
    expect(lines.splice(-2)).toEqual(['.', '']);
    for (const line of lines) expect(Number.parseInt(line.slice(0, 8), 16)).toBe(crc32(line.slice(9)));
    return lines.map((line) => JSON.parse(line.slice(9)) as object);
  }
  const listSteps = (): string[] => readRecords().map((record) => Object.entries(record)[0]!.join(' '));

  it('has the start of an item before it runs, and its result before the next one starts', async () => {
    const { lines } = await run('grep -c "{" journal; echo é >&2; [ {} != 1 ]');
    expect(lines).toEqual(['"1"', '"5"']);
    expect(readRecords().slice(0, 4)).toMatchObject([
      { start: 0, text: '0' },
      { end: 0, result: { ...createResult('1\n'), stderr: toBase64('é\n') } },
      { start: 1 },
      { end: 1, isFailure: true, result: { failure: { ending: { exitCode: 1 } } } },
    ]);
  });

  it.each([
    ['is closed', 'echo x > stop'],
    ['is missing', 'rm stop'],
  ])('stops the part if the stop file %s, and tests it after the record of the start', async (_, close) => {
    expect((await run(`touch ran-{}; ${close}`)).received).toBe(1);
    expect(listSteps()).toEqual(['start 0', 'end 0', 'start 1', 'unstarted 1']);
    expect(existsSync(join(folder, 'ran-1'))).toBe(false);
  });

  it('lets running items end behind a closed stop file', async () => {
    // Both items append. With `>`, the later one would empty the stop file for a moment, and a third item could start.
    const text =
      'touch {}; until [ -e 1 ]; do sleep 0.01; done; echo x >> stop; [ {} = 1 ] || until grep -q unstarted journal; do sleep 0.01; done';
    expect(await run(text, { overlap })).toMatchObject({ received: 2, end: { isSpent: false } });
  });

  it.each([{}, { overlap }])('reports the results of earlier attempts without a run: %j', async (more) => {
    const failure = { message: 'no', ending: { exitCode: 3 } };
    const finished = [
      { end: 0, result: createResult('old') },
      { end: 2, result: { failure, stderr: toBase64('why') } },
    ];
    const { lines, failures, streams } = await run('echo {} >> ran; echo new', { finished, ...more });
    expect({ lines, failures, stderr: streams.stderr[2] }).toMatchObject({
      lines: ['"old"', '"new"'],
      failures: [{ item: 2, ...failure }],
      stderr: 'why',
    });
    expect(readFileSync(join(folder, 'ran'), 'utf8')).toBe('1\n');
  });

  it('records output that is not the expected JSON as a failure', async () => {
    await run('echo oops', { command: { results: 'json' } });
    expect(readRecords()[1]).toMatchObject({ end: 0, isFailure: true });
  });

  it('has no end for an item that was killed', async () => {
    await run('[ {} = 1 ] || kill -KILL $$');
    expect(listSteps()).toEqual(['start 0', 'start 1', 'end 1', 'start 2']);
  });

  it.each([0, 255])(
    'has no end for an item that exits with %d after SIGTERM, and the worker reports none',
    async (code) => {
      const { received, failures } = await run(`trap "exit ${code}" TERM; while kill -TERM $PPID; do sleep 0.01; done`);
      expect({ received, failures, steps: listSteps() }).toEqual({ received: 0, failures: [], steps: ['start 0'] });
    },
  );

  it.each([{}, { overlap }])('lets the worker die of SIGTERM, so that a shutdown is no crash: %j', async (options) => {
    const { end } = await run('trap exit TERM; while kill -TERM $PPID; do sleep 0.01; done', options);
    expect(end).toMatchObject({ kind: 'gone', exit: { signal: 'SIGTERM' } });
  });

  it('has no end for an item that gets SIGTERM before its worker', async () => {
    await run('kill -TERM $$', { range: { from: 0, to: 1 } });
    expect(listSteps()).toEqual(['start 0']);
  });

  it('ends the part after an item whose output is too large for it', async () => {
    const { received, streams } = await run('head -c 9000000 /dev/zero');
    expect(received).toBe(1);
    expect(streams.stdout[0]?.length).toBe(9_000_000);
    expect(listSteps()).toEqual(['start 0']);
  });

  it('starts no item without a record', async () => {
    rmSync(path);
    path = '/dev/full';
    expect((await run('touch ran')).received).toBe(0);
    expect(existsSync(join(folder, 'ran'))).toBe(false);
  });
});
