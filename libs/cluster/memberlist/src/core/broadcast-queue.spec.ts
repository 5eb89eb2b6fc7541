import { BroadcastQueue } from './broadcast-queue.js';
import { encodeAscii } from '../testing/golden.fixture.js';

const text = (bytes: Uint8Array): string => String.fromCharCode(...bytes);
const createQueue = (limit: number): BroadcastQueue => new BroadcastQueue(() => limit);
const names = (queue: BroadcastQueue): string[] => queue.ordered.map(({ message }) => text(message));

describe('the broadcast queue', () => {
  it('orders messages by fewest transmissions, then by length, then by age', () => {
    const queue = createQueue(10);
    for (const message of ['aa', 'b', 'cc', 'ddd']) queue.add({ message: encodeAscii(message) });
    expect(names(queue)).toEqual(['ddd', 'cc', 'aa', 'b']);
    expect(queue.take(0, 3).map(text)).toEqual(['ddd']);
    expect(names(queue)).toEqual(['cc', 'aa', 'b', 'ddd']);
  });

  it('replaces a message with the same name, and keeps the order of the others', () => {
    const queue = createQueue(10);
    const done: string[] = [];
    for (const name of ['test', 'foo', 'bar'])
      queue.add({ name, message: encodeAscii(name), onFinished: () => done.push(name) });
    queue.add({ name: 'foo', message: encodeAscii('FOO') });
    expect(done).toEqual(['foo']);
    expect(names(queue)).toEqual(['test', 'FOO', 'bar']);
  });

  it('respects the size limit: 80 bytes contain four messages of 18 bytes with overhead 2, and three with overhead 3', () => {
    const createFullQueue = (): BroadcastQueue => {
      const queue = createQueue(20);
      for (let i = 1; i <= 4; i++)
        queue.add({ name: `${i}`, message: encodeAscii(`${i}. this is a test.`.padEnd(18)) });
      return queue;
    };
    expect(createFullQueue().take(2, 80)).toHaveLength(4);
    expect(createFullQueue().take(3, 80)).toHaveLength(3);
  });

  it('sends each message as often as the limit allows, then reports the message as finished and removes it', () => {
    const queue = createQueue(3);
    const done: number[] = [];
    for (let i = 0; i < 4; i++)
      queue.add({ name: `${i}`, message: new Uint8Array(18), onFinished: () => done.push(i) });
    const rounds = [1, 2, 3, 4, 5].map(() => queue.take(3, 80).length);
    expect(rounds).toEqual([3, 3, 3, 3, 0]);
    expect(done.sort()).toEqual([0, 1, 2, 3]);
    expect(queue.length).toBe(0);
  });

  it('fills a packet with the largest message that still fits', () => {
    const queue = createQueue(10);
    for (const length of [50, 30, 20, 19, 5]) queue.add({ message: new Uint8Array(length) });
    expect(queue.take(1, 60).map(({ length }) => length)).toEqual([50, 5]);
    expect(queue.take(1, 60).map(({ length }) => length)).toEqual([30, 20, 5]);
  });

  it('drops the last messages and reports each of them', () => {
    const queue = createQueue(10);
    const done: string[] = [];
    for (const name of ['a', 'b', 'c', 'd'])
      queue.add({ name, message: encodeAscii(name), onFinished: () => done.push(name) });
    queue.take(0, 2);
    queue.prune(2);
    expect(names(queue)).toEqual(['b', 'a']);
    expect(done).toEqual(['c', 'd']);
    queue.reset();
    expect({ queueLength: queue.length, doneLength: done.length }).toEqual({ queueLength: 0, doneLength: 4 });
  });
});
