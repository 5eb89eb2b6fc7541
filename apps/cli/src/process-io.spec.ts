import { getIgnoredSignals, createProcessIo } from './process-io.js';

it('a process calls its interrupt listener for SIGINT, SIGTERM and SIGHUP until the listener is removed', () => {
  let interrupts = 0;
  const removeListener = createProcessIo({}).onInterrupt(() => interrupts++);
  const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
  for (const signal of signals) process.emit(signal);
  expect(interrupts).toBe(3);
  const before = signals.map((signal) => process.listenerCount(signal));
  removeListener();
  expect(signals.map((signal) => process.listenerCount(signal))).toEqual(before.map((count) => count - 1));
});

describe('a terminal', () => {
  const { stdout, stderr } = process;
  const isTTY = [stdout.isTTY, stderr.isTTY] as const;
  afterEach(() => {
    [stdout.isTTY, stderr.isTTY] = isTTY;
    jest.restoreAllMocks();
  });

  it('calls the listener at each Ctrl-Z, and then repeats the signal without a listener', () => {
    stderr.isTTY = true;
    const steps: unknown[] = [];
    jest.spyOn(stderr, 'write').mockReturnValue(true);
    jest
      .spyOn(process, 'kill')
      .mockImplementation((_, signal) => (steps.push(signal, process.listenerCount('SIGTSTP')), true));
    const remove = createProcessIo({}).onSuspend?.(() => steps.push('note'));
    process.emit('SIGTSTP');
    process.emit('SIGTSTP');
    remove?.();
    process.emit('SIGTSTP');
    expect(steps).toEqual(['note', 'SIGTSTP', 0, 'note', 'SIGTSTP', 0]);
  });

  it.each([
    [true, 'failed\\u000dsucceeded \\u001b[2J é'],
    [false, 'failed\rsucceeded \u001b[2J é'],
  ])('(%s) shows control characters of results and messages as text', async (isTerminal, shown) => {
    stdout.isTTY = isTerminal;
    stderr.isTTY = isTerminal;
    const written: Buffer[] = [];
    for (const stream of [stdout, stderr])
      jest.spyOn(stream, 'write').mockImplementation((data: unknown, done?: unknown) => {
        written.push(Buffer.from(data as string));
        if (typeof done === 'function') done();
        return true;
      });
    const { out, err } = createProcessIo({});
    const text = Buffer.from('failed\rsucceeded \u001b[2J é\n');
    // The text is divided within `é`, which has two bytes.
    await out(text.subarray(0, -2));
    await out(text.subarray(-2));
    err(text.toString().trimEnd());
    expect(Buffer.concat(written).toString()).toBe(`${shown}\n${shown}\n`);
  });
});

describe('an interrupt that was ignored when the program started', () => {
  const hangup = '0000000000000001';
  const interrupt = '0000000000000002';

  it('is read from the mask that the launcher passes', () => {
    const read = (mask?: string) => getIgnoredSignals({ DAS_IGNORED_SIGNALS: mask });
    expect(read(hangup)).toEqual(['SIGHUP']);
    expect(read(interrupt)).toEqual(['SIGINT']);
    expect(read('0000000000004003')).toEqual(['SIGINT', 'SIGTERM', 'SIGHUP']);
    expect(read()).toEqual([]);
    expect(read('')).toEqual([]);
    expect(read('nonsense')).toEqual([]);
  });

  it('stays ignored: it neither calls the listener nor terminates the process', () => {
    let calls = 0;
    const before = process.listeners('SIGHUP');
    const stop = createProcessIo({ DAS_IGNORED_SIGNALS: hangup }).onInterrupt(() => calls++);
    process.emit('SIGHUP');
    expect(calls).toBe(0);
    process.emit('SIGINT');
    expect(calls).toBe(1);
    stop();
    const added = process.listeners('SIGHUP').filter((listener) => !before.includes(listener));
    expect(added).toHaveLength(1);
    for (const listener of added) process.off('SIGHUP', listener);
  });
});
