import { FakeClock } from '@das/testing';
import { Changes } from './watch.js';
import { type Round, WatchLoop } from './watch-loop.js';

/** Resolves after all pending promise callbacks have run. */
const flushCallbacks = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

describe('the detection of changes', () => {
  it('reports a change when two checks agree, but not while the files are being written', async () => {
    const clock = new FakeClock();
    let files = 'a';
    const changes = new Changes(() => Promise.resolve(files), clock);
    await changes.settle();
    const change = changes.waitForChange(new AbortController().signal);
    await clock.advanceAsync(2_000);
    let isReported = false;
    void change.then(() => (isReported = true));
    for (const text of ['ab', 'abc', 'abcd']) {
      files = text;
      await clock.advanceAsync(500);
    }
    expect(isReported).toBe(false);
    await clock.advanceAsync(500);
    expect([isReported, await change, clock.pending]).toEqual([true, true, 0]);
  });

  it('pauses ten times as long as a check took, and stops when it is aborted', async () => {
    const clock = new FakeClock();
    let checks = 0;
    const check = (): Promise<string> => {
      checks += 1;
      clock.advance(1_000);
      return Promise.resolve('a');
    };
    const ending = new AbortController();
    const change = new Changes(check, clock).waitForChange(ending.signal);
    await flushCallbacks();
    const after = checks;
    await clock.advanceAsync(9_000);
    expect(checks).toBe(after);
    ending.abort();
    expect([await change, clock.pending]).toEqual([false, 0]);
  });
});

describe('das run --watch', () => {
  let rounds: Array<{ end: (error?: Error) => void; interrupts: number }>;
  let change: (() => void) | undefined;
  let messages: string[];
  const start = (): Round => {
    const round = { end: (_?: Error): void => undefined, interrupts: 0 };
    const over = new Promise<void>((resolve, reject) => {
      round.end = (error) => (error === undefined ? resolve() : reject(error));
    });
    rounds.push(round);
    return { over, interrupt: () => (round.interrupts++, round.end(new Error('cancelled'))) };
  };
  const loop = (): WatchLoop =>
    new WatchLoop({
      start,
      waitForChange: (signal) =>
        new Promise((resolve) => {
          change = () => resolve(true);
          signal.addEventListener('abort', () => resolve(false));
        }),
      reportError: ({ message }: Error) => void messages.push(message),
      say: (line) => void messages.push(line),
    } as ConstructorParameters<typeof WatchLoop>[0]);
  beforeEach(() => ([rounds, messages, change] = [[], [], undefined]));

  it('cancels the current run before it runs changed files', async () => {
    const one = loop();
    const ended = one.run();
    change?.();
    await flushCallbacks();
    expect([rounds.length, rounds[0]?.interrupts]).toEqual([2, 1]);
    expect(messages).toEqual([expect.stringContaining('cancelling'), 'cancelled', '--- running again']);
    one.press();
    await expect(ended).rejects.toMatchObject({ exitCode: 130 });
    expect([rounds.length, rounds[1]?.interrupts]).toEqual([2, 1]);
  });

  it('exits on the second interrupt, even if a run has not ended', async () => {
    const one = loop();
    const ended = one.run();
    rounds[0] = { end: () => undefined, interrupts: 0 };
    one.press();
    one.press();
    await expect(ended).rejects.toMatchObject({ exitCode: 130 });
  });

  it('waits for a change after a run has ended or failed', async () => {
    const one = loop();
    const ended = one.run();
    rounds[0]?.end(new Error('the script does not parse'));
    await flushCallbacks();
    expect(messages).toEqual(['the script does not parse', expect.stringContaining('waiting')]);
    change?.();
    await flushCallbacks();
    expect([rounds.length, rounds[0]?.interrupts]).toEqual([2, 0]);
    rounds[1]?.end();
    await flushCallbacks();
    one.press();
    await expect(ended).rejects.toMatchObject({ exitCode: 130 });
    expect(rounds[1]?.interrupts).toBe(0);
  });
});
