import { FakeClock } from '@das/testing';
import { ExitError } from '../errors.js';
import { RunInterrupt } from './run-interrupt.js';

describe('an interrupt of das run', () => {
  const setUp = () => {
    const clock = new FakeClock();
    const messages: string[] = [];
    const deletions: ((outcome: 'done' | Error) => void)[] = [];
    const requests: unknown[] = [];
    const remove = (_: unknown, request?: unknown) =>
      new Promise<never>((resolve, reject) => {
        requests.push(request);
        deletions.push((outcome) => (outcome === 'done' ? resolve(undefined as never) : reject(outcome)));
      });
    const interrupt = new RunInterrupt({ client: { call: remove }, clock, say: (line) => messages.push(line) });
    const never = interrupt.waitFor(new Promise<never>(() => undefined));
    never.catch(() => undefined);
    return { clock, messages, requests, deletions, interrupt, never };
  };

  it('aborts an incomplete submission', async () => {
    const { messages, interrupt, never } = setUp();
    interrupt.press();
    await expect(never).rejects.toThrow(new ExitError(130));
    expect(messages).toEqual(['cancelled before the job was submitted']);
  });

  it('cancels the job as soon as its id is known', () => {
    const { deletions, interrupt } = setUp();
    interrupt.onSent();
    interrupt.press();
    expect({ aborted: interrupt.signal.aborted, deletions: deletions.length }).toEqual({
      aborted: false,
      deletions: 0,
    });
    interrupt.onAccepted('j-1');
    expect({ cancelled: interrupt.cancelled, deletions: deletions.length }).toEqual({ cancelled: true, deletions: 1 });
  });

  it('reports that the job may be running if the cluster does not respond', async () => {
    const { clock, messages, interrupt, never } = setUp();
    interrupt.onSent();
    interrupt.press();
    clock.advance(10_000);
    await expect(never).rejects.toThrow(new ExitError(130));
    expect(messages.at(-1)).toBe('no response to the submission; the job may be running, check with `das jobs`');
  });

  it('stops its timeout when the cluster returns the job', async () => {
    const { clock, interrupt } = setUp();
    interrupt.onSent();
    interrupt.press();
    interrupt.onAccepted('j-1');
    clock.advance(60_000);
    expect(interrupt.signal.aborted).toBe(false);
  });

  it('ends the running items the second time, and the command the third time', async () => {
    const { messages, deletions, interrupt, never } = setUp();
    interrupt.onAccepted('j-1');
    interrupt.press();
    interrupt.press();
    expect({ aborted: interrupt.signal.aborted, deletions: deletions.length }).toEqual({
      aborted: false,
      deletions: 2,
    });
    interrupt.press();
    await expect(never).rejects.toThrow(new ExitError(130));
    expect(messages.at(-1)).toBe('exited without waiting for the cancellation; check the job with `das job j-1`');
  });

  const soon = { job: 'j-1', soon: true };
  const plain = { job: 'j-1' };
  const now = { job: 'j-1', now: true };

  it.each([
    ['INT', [soon]],
    ['INT INT', [soon, now]],
    ['TERM TERM', [plain]],
    ['INT TERM TERM', [soon, plain]],
    ['INT INT TERM', [soon, now]],
    ['TERM INT', [plain, now]],
  ])('of a workspace job answers %s with the cancellations %j, and still waits', (signals, expected) => {
    const { messages, requests, interrupt } = setUp();
    interrupt.onAccepted('j-1');
    for (const signal of signals.split(' '))
      if (signal === 'INT') interrupt.press(true);
      else interrupt.terminate();
    expect({ requests, aborted: interrupt.signal.aborted }).toEqual({ requests: expected, aborted: false });
    expect(messages[0]!.includes('waiting for the running ones')).toBe(expected[0] === soon);
  });

  it('is no longer patient if the terminal closes before the job is known', () => {
    const { requests, interrupt } = setUp();
    interrupt.onSent();
    interrupt.press(true);
    interrupt.terminate();
    interrupt.onAccepted('j-1');
    expect(requests).toEqual([plain]);
  });

  it('reports why a cancellation failed, and terminates the command after three failures', async () => {
    const { messages, deletions, interrupt } = setUp();
    interrupt.onAccepted('j-1');
    for (const next of ['retry', 'retry', 'exit']) {
      interrupt.press();
      deletions.shift()?.(new Error('the store is unavailable'));
      await new Promise(setImmediate);
      expect(messages.at(-1)).toBe(
        `job j-1 could not be cancelled: the store is unavailable (press Ctrl-C to ${next})`,
      );
    }
    expect({ cancelled: interrupt.cancelled, aborted: interrupt.signal.aborted }).toEqual({
      cancelled: false,
      aborted: false,
    });
    interrupt.press();
    expect(interrupt.signal.aborted).toBe(true);
  });
});
