import type { Socket } from 'node:net';
import { PassThrough } from 'node:stream';
import { FakeClock } from '@das/testing';
import { startLimitMs } from '@das/kernel';
import { PendingForks } from './pending-requests.js';

describe('a pending fork', () => {
  let clock: FakeClock;
  let ended: number[];
  let pendingForks: PendingForks;
  beforeEach(() => {
    clock = new FakeClock();
    ended = [];
    pendingForks = new PendingForks(clock, (pid) => void ended.push(pid));
  });
  afterEach(() => expect(clock.pending).toBe(0));
  const stream = (): Socket => new PassThrough() as unknown as Socket;

  it('is complete with a process ID and three streams', async () => {
    const worker = pendingForks.expect('a');
    for (const kind of ['c', 'o', 'e'] as const) pendingForks.addStream('a', kind, stream());
    pendingForks.setPid('a', 7);
    expect((await worker).pid).toBe(7);
    pendingForks.handleExit('a', { code: 3, signal: null });
    expect(await (await worker).exited).toEqual({ code: 3, signal: null });
    expect(ended).toEqual([]);
  });

  it('fails after a timeout: its streams are closed and its process is killed', async () => {
    const worker = pendingForks.expect('a');
    const channel = stream();
    const late = stream();
    pendingForks.addStream('a', 'c', channel);
    pendingForks.setPid('a', 7);
    clock.advance(startLimitMs);
    await expect(worker).rejects.toThrow('did not connect');
    pendingForks.addStream('a', 'o', late);
    expect({ ended, channelDestroyed: channel.destroyed, lateDestroyed: late.destroyed }).toEqual({
      ended: [7],
      channelDestroyed: true,
      lateDestroyed: true,
    });
  });

  it('is killed if its process ID arrives after the timeout', async () => {
    const worker = pendingForks.expect('a');
    clock.advance(startLimitMs);
    await expect(worker).rejects.toThrow('did not connect');
    pendingForks.setPid('a', 7);
    expect(ended).toEqual([7]);
  });

  it('accepts each stream once', async () => {
    const worker = pendingForks.expect('a');
    const first = stream();
    const second = stream();
    pendingForks.addStream('a', 'c', first);
    pendingForks.addStream('a', 'c', second);
    pendingForks.failAll('gone');
    await expect(worker).rejects.toThrow('gone');
    expect({ first: first.destroyed, second: second.destroyed }).toEqual({ first: true, second: true });
  });
});
