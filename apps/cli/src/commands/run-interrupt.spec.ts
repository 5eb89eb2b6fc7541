import { FakeClock } from '@das/testing';
import { ExitError } from '../errors.js';
import { RunInterrupt } from './run-interrupt.js';

describe('an interrupt of das run', () => {
  const setUp = () => {
    const clock = new FakeClock();
    const messages: string[] = [];
    const deletions: ((outcome: 'done' | Error) => void)[] = [];
    const remove = () =>
      new Promise<never>((resolve, reject) =>
        deletions.push((outcome) => (outcome === 'done' ? resolve(undefined as never) : reject(outcome))),
      );
    const interrupt = new RunInterrupt({ client: { call: remove }, clock, say: (line) => messages.push(line) });
    const never = interrupt.waitFor(new Promise<never>(() => undefined));
    never.catch(() => undefined);
    return { clock, messages, deletions, interrupt, never };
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
    expect([interrupt.signal.aborted, deletions.length]).toEqual([false, 0]);
    interrupt.onAccepted('j-1');
    expect([interrupt.cancelled, deletions.length]).toEqual([true, 1]);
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
    expect([interrupt.signal.aborted, deletions.length]).toEqual([false, 2]);
    interrupt.press();
    await expect(never).rejects.toThrow(new ExitError(130));
    expect(messages.at(-1)).toBe('exited without waiting for the cancellation; check the job with `das job j-1`');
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
    expect([interrupt.cancelled, interrupt.signal.aborted]).toEqual([false, false]);
    interrupt.press();
    expect(interrupt.signal.aborted).toBe(true);
  });
});
