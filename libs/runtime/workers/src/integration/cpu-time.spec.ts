// @tier release
import type { CommandSpec } from '@das/contracts';
import { type Limited, at3, startLimitedWorker, plainCommand, shellAt3 } from '../testing/limited.js';

const second = { cpuMs: 1_000 };

describe.each(['fork', 'landlock'] as const)('the CPU time limit of a worker (%s)', (how) => {
  let jobs: Limited;
  beforeAll(async () => {
    jobs = await startLimitedWorker(how);
  });
  afterAll(() => jobs?.close());

  it('stops a script that exceeds it, and the position shows the item', async () => {
    const { end, lines } = await jobs.ran(at3('[0 for _ in iter(int, 1)]'), second);
    expect(end).toEqual({ kind: 'gone', exit: { code: null, signal: 'SIGXCPU' } });
    // The worker possibly exits before it has sent the results of the first items. These items then run again.
    expect(['0', '1', '2'].slice(0, lines.length)).toEqual(lines);
    expect(jobs.last.runtime.readPosition().item).toBe(3);
  });

  const burn = 'import time\nuntil = time.process_time() + 0.4\nwhile time.process_time() < until: pass';
  it.each<[string, string, CommandSpec | undefined]>([
    ['a script', `def map(item):\n    exec(${JSON.stringify(burn)}, {})\n    return item\n`, undefined],
    ['a command', `python3 -c '${burn}'`, { ...plainCommand, perItem: true }],
    ['a command that reads many lines', `python3 -c '${burn.replace('0.4', '1.5')}'; cat`, plainCommand],
  ])(
    'applies to each item of %s',
    async (_, text, command) => {
      const { end, lines, failures } = await jobs.ran(text, second, command);
      expect({ kind: end.kind, lines: lines.length, failures }).toEqual({ kind: 'ended', lines: 6, failures: [] });
    },
    60_000,
  );

  it('stops a command that exceeds it, and continues with the other items', async () => {
    const { lines, failures, end } = await jobs.ran(shellAt3('while :; do :; done'), second, {
      ...plainCommand,
      perItem: true,
    });
    const message = expect.stringMatching(
      /^item 4: needed more than 1 s of CPU time \(limit of the job; raise --limit cpu-time\): /,
    );
    expect(failures).toMatchObject([{ item: 3, code: 'ITEM_LIMIT', message }]);
    expect(lines).toEqual(['"0"', '"1"', '"2"', '"4"', '"5"']);
    expect(end.kind).toBe('ended');
  });

  const printLimits = 'echo $(ulimit -S -t) $(ulimit -H -t)';
  it.each<[string, string, Partial<CommandSpec>]>([
    ['shell text', printLimits, {}],
    ['a program with arguments', 'shown', { run: 'words', words: ['sh', '-c', printLimits] }],
    ['a file', `#!/bin/sh\n${printLimits}`, { run: 'file' }],
  ])('is set for %s, with one more second until the process is killed', async (_, text, command) => {
    const { lines } = await jobs.ran(text, { cpuMs: 60_000 }, { ...plainCommand, perItem: true, ...command });
    expect(lines[0]).toBe('"60 61"');
  });

  it('is reported if the shell outlives the program that it stops', async () => {
    const { failures } = await jobs.ran(shellAt3(`sh -c 'kill -XCPU $$' || exit`), second, plainCommand);
    expect(failures).toMatchObject([{ item: 3, code: 'ITEM_LIMIT' }]);
  });

  it.each([
    ['no-such-tool', 'No such file or directory'],
    ['/dev/null', 'Permission denied'],
  ])('does not hide that %s cannot be started', async (name, reason) => {
    const { end } = await jobs.ran('shown', second, { ...plainCommand, run: 'words', words: [name] });
    expect(end).toMatchObject({ kind: 'fatal', failure: { message: `${name} cannot be started on n: ${reason}` } });
  });
});
