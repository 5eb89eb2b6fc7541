// @tier ci
import { readFileSync } from 'node:fs';
import type { ResourceLimits } from '@das/contracts';
import { needs } from '@das/testing/run';
import { type Limited, at3, startLimitedWorker, plainCommand, shellAt3 } from '../testing/limited.js';
import { launchModes } from '../testing/worker-bench.js';

const mib = 1024 * 1024;
const file: ResourceLimits = { fileBytes: mib };
const result: ResourceLimits = { itemOutputBytes: 4096 };
const fileWords = 'item 4: wrote a file of more than 1 MiB (limit of the job; raise --limit file-size)';
const resultWords = 'item 4: returned a result of more than 4 KiB (limit of the job; raise --limit item-output)';

describe.each(launchModes)('the limits of a worker (%s)', (how) => {
  let jobs: Limited;
  beforeAll(async () => {
    jobs = await startLimitedWorker(how);
  });
  afterAll(() => jobs?.close());
  // After each test, the next job must be able to use a worker normally.
  afterEach(async () => expect((await jobs.ran('def map(item): return item\n', {})).lines.length).toBe(6));

  it.each([
    ['a file', 'open("x", "wb").write(bytes(2 << 20))', file, `${fileWords}: OSError: [Errno 27] File too large`],
    ['a result', 'return "x" * 5000', result, resultWords],
  ])('fail only the item of a script that exceeds the limit of %s', async (_, act, limits, message) => {
    const { lines, failures } = await jobs.ran(at3(act), limits);
    expect(lines).toEqual(['0', '1', '2', '4', '5']);
    expect(failures).toMatchObject([{ item: 3, code: 'ITEM_LIMIT', message, hint: expect.any(String) }]);
  });

  it.each([
    ['a file', 'head -c 3000000 /dev/zero > x || exit', file, fileWords],
    ['a result', 'head -c 5000 /dev/zero | tr "\\0" x', result, resultWords],
  ])('fail only the item of a command that exceeds the limit of %s', async (_, act, limits, message) => {
    const { lines, failures } = await jobs.ran(shellAt3(act), limits, plainCommand);
    expect(lines).toEqual(['"0"', '"1"', '"2"', '"4"', '"5"']);
    expect(failures).toMatchObject([{ item: 3, code: 'ITEM_LIMIT', message: expect.stringContaining(message) }]);
  });

  it('are not blamed because of the text of an error', async () => {
    const said = shellAt3('echo "out of memory, cannot fork, file too large" >&2; exit 1');
    expect((await jobs.ran(said, {}, plainCommand)).failures).toMatchObject([{ code: 'COMMAND_FAILED' }]);
    for (const act of ['raise MemoryError', 'threading.stack_size(1 << 60); threading.Thread().start()'])
      expect((await jobs.ran(at3(act), {})).failures.map(({ code }) => code)).toEqual([undefined]);
  });

  it('stop a script that starts too many processes, and a fork bomb', async () => {
    // If workers have neither their own user ID nor a sandbox, the kernel also counts the other processes of the user.
    if (how !== 'bwrap') needs('root');
    const many = at3('[threading.Thread(target=time.sleep, args=(60,)).start() for _ in range(200)]');
    const { failures, lines } = await jobs.ran(many, { processes: 32 });
    expect(lines.length).toBe(5);
    const message = expect.stringContaining('item 4: needed more than 32 processes and threads (limit of the job');
    expect(failures).toMatchObject([{ item: 3, code: 'ITEM_LIMIT', message }]);
    const bomb = await jobs.ran(shellAt3('b() { b | b & }; b; sleep 0.2'), { processes: 24 }, plainCommand);
    expect(bomb.end.kind).toBe('ended');
  });

  it('make it the first process to be killed for memory, and leave it the open files of the system', async () => {
    const { lines } = await jobs.ran(
      'import os\ndef map(item): return len([os.dup(0) for _ in range(300 * (item == 0))])\n',
      {},
    );
    expect(lines[0]).toBe('300');
    expect(readFileSync(`/proc/${jobs.last.process.pid}/oom_score_adj`, 'utf8')).toBe('1000\n');
  });

  it('cannot be raised again by a script', async () => {
    const raise =
      'import resource\ndef map(item):\n    try: resource.setrlimit(resource.RLIMIT_FSIZE, (-1, -1))\n    except ValueError as e: return str(e)\n';
    expect((await jobs.ran(raise, file)).lines[0]).toContain('not allowed');
  });
});
