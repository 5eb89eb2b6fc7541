import { FakeClock, flushPromises } from '@das/testing';
import { WatchedServer } from './server-watch.js';

describe('a server that cannot be restarted', () => {
  /** Returns a server that does not run and cannot be started. `tries` contains the times of the attempts (s). */
  const watchBrokenServer = () => {
    const clock = new FakeClock();
    const tries: number[] = [];
    const restart = async () => {
      tries.push(clock.monotonic() / 1_000);
      throw new Error('no space left');
    };
    const stop = async () => undefined;
    const inner = { url: '', port: 0, pid: undefined as number | undefined, stop, kill: stop, restart };
    const notes: string[] = [];
    const options = { clock, revive: true, onChange: () => undefined, note: (text: string) => void notes.push(text) };
    return { clock, tries, notes, inner, server: new WatchedServer('NATS', inner, options, 'nats.log') };
  };

  it('is started again, even if the failed restart was requested by the caller', async () => {
    const { clock, tries, server } = watchBrokenServer();
    await expect(server.restart()).rejects.toThrow('no space left');
    await clock.advanceAsync(3_000);
    expect(tries).toEqual([0, 2]);
    await server.stop();
    await clock.advanceAsync(60_000);
    expect(tries).toHaveLength(2);
  });

  it('is started after increasing pauses, even if it had run for a long time', async () => {
    const { clock, tries, notes, inner } = watchBrokenServer();
    inner.pid = process.pid;
    await clock.advanceAsync(100_000);
    inner.pid = undefined;
    await clock.advanceAsync(50_000);
    expect(tries).toEqual([102, 104, 106, 109, 114, 123, 140]);
    expect(notes[0]).toBe('NATS exited unexpectedly; restarting it; see nats.log');
  });

  it('is not reported if it was stopped during a check', async () => {
    const { clock, notes, server } = watchBrokenServer();
    clock.advance(1_000);
    await server.stop();
    await flushPromises();
    expect(notes).toEqual([]);
  });
});
