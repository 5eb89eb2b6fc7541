import { type NodeId, parseNodeId } from '@das/kernel';
import { FakeClock } from '@das/testing';
import { createPoll, createRelayed } from '../testing/file-requests.js';
import { FileChannel } from './file-channel.js';

const [stale, again] = [{ outcome: 'staleAttempt' }, { outcome: 'again' }];

function setup() {
  const clock = new FakeClock();
  const findNode = jest.fn(async (): Promise<NodeId | undefined> => parseNodeId('lab-2'));
  const channel = new FileChannel(clock, findNode);
  const ask = (...request: Parameters<typeof createRelayed>) => channel.ask(createRelayed(...request), 1);
  const wait = async (gone?: AbortSignal) =>
    (await channel.poll(createPoll({ waits: true }), gone)).map(({ id }) => id);
  return { clock, findNode, channel, ask, wait };
}

describe('FileChannel', () => {
  it('refuses the attempt of another node, also with the ID of its request', async () => {
    const { channel, ask, wait } = setup();
    const asking = ask('1');
    expect(await wait()).toEqual(['lab-2 1']);
    expect(await ask('1', 'lab-3')).toEqual(stale);
    expect(await channel.poll(createPoll({ replies: [{ id: 'lab-2 1', reply: { answer: 'done' } }] }))).toEqual([]);
    expect(await asking).toEqual({ outcome: 'answered', reply: { answer: 'done' } });
  });

  it('notices the end of an attempt within a second, and at once for apply', async () => {
    const { clock, findNode, ask, wait } = setup();
    void ask('1');
    await wait();
    findNode.mockResolvedValue(undefined);
    void ask('2');
    expect(await wait()).toEqual(['lab-2 2']);
    expect(await ask('3', 'lab-2', { ask: 'apply', steps: 1, resultBytes: 1 })).toEqual(stale);
    expect(findNode).toHaveBeenCalledTimes(2);
    clock.advance(1_000);
    expect(await ask('4')).toEqual(stale);
    expect(findNode).toHaveBeenCalledTimes(3);
  });

  it('passes nothing on while the store is unavailable', async () => {
    const { findNode, channel, ask } = setup();
    findNode.mockRejectedValue(new Error('unavailable'));
    expect(await ask('1')).toEqual(again);
    expect(await channel.poll(createPoll())).toEqual([]);
  });

  it('gives no request to a poll whose client has gone', async () => {
    const { ask, wait } = setup();
    const gone = new AbortController();
    const [live, dead] = [wait(), wait(gone.signal)];
    gone.abort();
    void ask('1');
    expect(await Promise.all([live, dead])).toEqual([['lab-2 1'], []]);
  });

  it('completes the oldest of too many polls, and all waits when it closes', async () => {
    const { channel, ask, wait } = setup();
    const [oldest, ...others] = Array.from({ length: 5 }, () => wait());
    expect(await oldest).toEqual([]);
    const asking = ask('1');
    channel.close();
    expect(await Promise.all([asking, ...others])).toEqual([again, [], [], [], []]);
  });
});
