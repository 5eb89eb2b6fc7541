import { createPoll, createRelayed } from '../testing/file-requests.js';
import { FileQueue, fileQueueLimits } from './file-queue.js';

const { job, node, responseBytes, takeMs, silenceMs } = fileQueueLimits;
const reply = { answer: 'done' } as const;
let queue: FileQueue<string>;
beforeEach(() => (queue = new FileQueue()));

/** The waiter is the ID. Returns whether the queue has accepted the request. */
function add(id: string, bytes = 1, sender = 'lab-2'): boolean {
  const request = createRelayed(id, sender);
  const isAccepted = queue.add(request, bytes, id, 0) === undefined;
  queue.admit(request);
  return isAccepted;
}
const take = (now = 0): string[] => queue.take(now).map(({ id }) => id);
const flood = (count: number, bytes: number, getSender = (_: number) => 'lab-2'): number =>
  Array.from({ length: count }, (_, at) => add(`${at}`, bytes, getSender(at))).filter(Boolean).length;

describe('FileQueue', () => {
  it('gives each request to the service once, and its reply to the newest waiter', () => {
    add('a');
    expect(take()).toEqual(['a']);
    expect(queue.add(createRelayed('a'), 1, 'again', 0)).toBe('a');
    expect(take()).toEqual([]);
    const poll = createPoll({ replies: [{ id: 'a', reply }] });
    expect([queue.settle(poll, 0), queue.settle(poll, 0)]).toEqual([[['again', reply]], []]);
  });

  it('keeps a request from the service until its own check has ended', () => {
    const [old, unchecked] = [createRelayed('a'), createRelayed('a')];
    queue.add(unchecked, 1, 'a', 0);
    queue.admit(old);
    expect([take(), queue.settle(createPoll({ replies: [{ id: 'a', reply }] }), 0)]).toEqual([[], []]);
    expect([queue.refuse(old), queue.refuse(unchecked)]).toEqual([[], ['a']]);
  });

  it.each([
    [1, node.requests],
    [node.bytes / 4, 4],
  ])('limits a node that floods it with requests of %d bytes, and still serves others', (bytes, accepted) => {
    expect(flood(100, bytes)).toBe(accepted);
    expect(add('other', bytes, 'lab-3')).toBe(true);
  });

  it.each([
    [1, job.requests],
    [job.bytes / 8, 8],
  ])('limits all nodes together, with requests of %d bytes', (bytes, accepted) =>
    expect(flood(job.requests + 1, bytes, (at) => `lab-${at}`)).toBe(accepted),
  );

  it('divides large requests among responses', () => {
    flood(3, responseBytes / 2);
    expect([take(), take()]).toEqual([['0', '1'], ['2']]);
  });

  it('drops a request that no service takes', () => {
    add('a');
    expect([queue.expire(takeMs - 1), queue.expire(takeMs)]).toEqual([[], ['a']]);
  });

  it('keeps a request only while the service confirms it and the node repeats it', () => {
    for (const id of ['lost', 'abandoned', 'slow']) add(id);
    take();
    queue.settle(createPoll({ working: ['abandoned', 'slow'] }), 1);
    for (const id of ['lost', 'slow']) queue.add(createRelayed(id), 1, id, 1);
    expect(queue.expire(silenceMs)).toEqual(['lost', 'abandoned']);
  });

  it('drops what an earlier service has taken when a new one starts', () => {
    for (const id of ['old', 'own']) add(id);
    take();
    add('new');
    expect(queue.settle(createPoll({ isFirst: true, working: ['own'] }), 0)).toEqual([['old']]);
    expect(take()).toEqual(['new']);
  });
});
