// @tier ci
import { type Limited, at3, plainCommand, shellAt3, startLimitedWorker } from '../testing/limited.js';

const limits = { memoryBytes: 128 * 1024 * 1024 };
/** Returns Python text that fills memory and never ends. */
const hold = (mib: number): string => `import signal; x = b'x' * (${mib} << 20); signal.pause()`;

// Root uses cgroups. ordinary-account.spec.ts repeats this file without them.
describe.each(['bwrap', 'landlock'] as const)('the memory limit (%s)', (how) => {
  let jobs: Limited;
  beforeAll(async () => {
    jobs = await startLimitedWorker(how);
  });
  afterAll(() => jobs?.close());
  afterEach(() => jobs.last.kill());
  const wasExceeded = async (): Promise<boolean> => (await jobs.last.readLimitHits()).memory;

  it.each([
    ['the stacks of idle threads', '[threading.Thread(target=threading.Event().wait).start() for _ in range(64)]'],
    ['memory that is only reserved', 'import mmap; mmap.mmap(-1, 1 << 30, mmap.MAP_PRIVATE)'],
  ])('does not count %s', async (_, act) => {
    const { failures, lines } = await jobs.ran(at3(act), limits);
    expect({ failures, lines: lines.length, wasExceeded: await wasExceeded() }).toEqual({
      failures: [],
      lines: 6,
      wasExceeded: false,
    });
  });

  it.each([
    ['private', hold(300)],
    ['shared', `import mmap; m = mmap.mmap(-1, 300 << 20); [m.write(bytes(1 << 20)) for _ in range(300)]; ${hold(0)}`],
  ])('stops a script that fills %s memory', async (_, act) => {
    const { end } = await jobs.ran(at3(act), limits);
    expect({ end, wasExceeded: await wasExceeded() }).toEqual({
      end: { kind: 'gone', exit: { code: null, signal: 'SIGKILL' } },
      wasExceeded: true,
    });
  });

  it('counts the processes of a command together, also those whose parent has exited', async () => {
    const act = `(python3 -c "${hold(50)}" &); python3 -c "${hold(100)}" || exit`;
    const { failures, lines } = await jobs.ran(shellAt3(act), limits, plainCommand);
    expect({ failures, lines: lines.length, wasExceeded: await wasExceeded() }).toMatchObject({
      failures: [{ item: 3, unexplained: true }],
      lines: 5,
      wasExceeded: true,
    });
  });
});
