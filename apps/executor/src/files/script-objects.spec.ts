import { Fault, limits } from '@das/contracts';
import { parseJobId } from '@das/kernel';
import { FakeClock, flushPromises } from '@das/testing';
import { NodeIncompatibleError } from '@das/workers';
import type { FileStorage } from './file-writer.js';
import { ScriptObjects } from './script-objects.js';

function setUp(items = 2) {
  const stored: string[] = [];
  const removed: string[] = [];
  const clock = new FakeClock();
  let failures = 2;
  let tries = 0;
  const stop = new AbortController();
  const storage: FileStorage = {
    store: async (bytes) => {
      let text = '';
      for await (const piece of bytes) text += Buffer.from(piece).toString();
      if (text === 'full') throw new Fault('OBJECTS_FULL', 'the disk is full');
      stored.push(text);
      return { sha256: `digest of ${text}`, bytes: text.length };
    },
  };
  const open = async (sha256: string) => {
    tries += 1;
    if (sha256 === 'missing') throw new Fault('OBJECT_NOT_FOUND', 'the object is not stored');
    if (sha256 === 'late' && failures-- > 0) throw new NodeIncompatibleError('OBJECTS_UNAVAILABLE', 'away', 'wait');
    return { path: `/files/${sha256}`, remove: async () => void removed.push(sha256) };
  };
  const objects = new ScriptObjects(parseJobId('j'), storage, open, clock, stop.signal, {
    items: { from: 0, to: items },
    bytesPerItem: 5,
  });
  const add = (text: string): Promise<void> => objects.add(Buffer.from(text));
  return { objects, add, stored, removed, stop, clock, countTries: () => tries };
}

describe('the objects of a script', () => {
  it('consist of the bytes since the previous object', async () => {
    const { objects, add, stored } = setUp();
    await add('a');
    await add('b');
    const first = objects.ask({ op: 'store' });
    await add('c');
    expect(await Promise.all([first, objects.ask({ op: 'store' }), objects.ask({ op: 'store' })])).toEqual(
      ['ab', 'c', ''].map((text) => ({ sha256: `digest of ${text}` })),
    );
    expect(stored.sort()).toEqual(['', 'ab', 'c']);
  });

  it('are refused with the reason that the cluster returned', async () => {
    const { objects, add } = setUp();
    await add('full');
    expect(await objects.ask({ op: 'store' })).toEqual({
      refusal: 'object',
      reason: 'the disk is full (OBJECTS_FULL)',
    });
    expect(await objects.ask({ op: 'open', sha256: 'missing' })).toMatchObject({ refusal: 'object' });
  });

  it('are refused completely if they exceed the size for their item, whatever other items store', async () => {
    const { objects, add, stored } = setUp();
    const put = async (item: number, ...pieces: string[]) => {
      for (const text of pieces) await add(text);
      return objects.ask({ op: 'store', item });
    };
    const refused = { reason: expect.stringContaining('--limit output-size') };
    await put(0, '123');
    expect(await put(0, '45', '6')).toMatchObject(refused);
    await put(1, 'abcde');
    expect(await put(99, 'f')).toMatchObject(refused);
    expect(stored).toEqual(['123', 'abcde']);
  });

  it('are limited in number', async () => {
    const { objects, stored } = setUp(1);
    for (let count = 0; count <= limits.filesPerItemMax; count += 1) await objects.ask({ op: 'store' });
    expect(stored.length).toBe(limits.filesPerItemMax);
  });

  it('are opened when the object storage is available again', async () => {
    const { objects, clock, countTries } = setUp();
    const opened = objects.ask({ op: 'open', sha256: 'late' });
    await flushPromises();
    expect(countTries()).toBe(1);
    await clock.advanceAsync(1_000);
    expect(await opened).toEqual({ path: '/files/late' });
  });

  it('are opened once, and removed at the end of the attempt, together with an incomplete upload', async () => {
    const { objects, add, stored, removed, stop } = setUp();
    const open = () => objects.ask({ op: 'open', sha256: 'x' });
    expect(await open()).toEqual({ path: '/files/x' });
    expect(await open()).toEqual({ path: '/files/x' });
    await add('incomplete');
    stop.abort();
    await flushPromises();
    expect({ removed, stored }).toEqual({ removed: ['x'], stored: [] });
  });
});
