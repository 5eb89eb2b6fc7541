import { flushPromises } from '@das/testing';
import { ReadAhead } from './read-ahead.js';

describe('the items between the input and the consumer', () => {
  async function start(items: Iterable<unknown>, { ordered = true, readAhead = 3 } = {}) {
    const stop = new AbortController();
    const window = new ReadAhead<unknown, unknown>({ ordered, readAhead }, stop.signal);
    const reading = window.read(items);
    await flushPromises();
    const settleBackwards = (): void => {
      for (const entry of window.unsent.splice(0).reverse())
        window.settle(entry, { status: 'fulfilled', index: entry.index, value: entry.line });
    };
    return { window, stop, reading, settleBackwards };
  }

  it.each([
    [true, ['a', 'b', undefined]],
    [false, ['b', 'a', undefined]],
  ])('with ordered: %s, leave as %j', async (ordered, expected) => {
    const { window, settleBackwards } = await start(['a', 'b'], { ordered });
    settleBackwards();
    for (const item of expected) expect((await window.take())?.item).toBe(item);
  });

  it('are read only when a result is consumed, and the input is closed at the end', async () => {
    let read = 0;
    let isClosed = false;
    function* count() {
      try {
        for (;;) yield read++;
      } finally {
        isClosed = true;
      }
    }
    const { window, stop, reading, settleBackwards } = await start(count());
    settleBackwards();
    await flushPromises();
    expect(read).toBe(3);
    await window.take();
    await flushPromises();
    expect(read).toBe(4);
    stop.abort();
    await reading;
    expect(isClosed).toBe(true);
  });

  it('are limited by their size too', async () => {
    const { window } = await start(Array(100).fill('x'.repeat(1_000_000)), { readAhead: 100 });
    expect(window.unsent).toHaveLength(68);
  });

  it.each([[1n], [undefined], ['é'.repeat(600_000)]])('fail alone if they cannot be sent (%#)', async (item) => {
    const { window, settleBackwards } = await start([item, 2]);
    settleBackwards();
    expect(await window.take()).toMatchObject({
      status: 'rejected',
      reason: { index: 0, code: expect.stringMatching(/^INPUT_/) },
    });
    expect(await window.take()).toMatchObject({ status: 'fulfilled', index: 1 });
  });

  it('get their results before the error of the input', async () => {
    function* fail() {
      yield 1;
      throw new Error('the disk is gone');
    }
    const { window, settleBackwards } = await start(fail());
    settleBackwards();
    expect(await window.take()).toMatchObject({ item: 1 });
    await expect(window.take()).rejects.toThrow('the disk is gone');
  });
});
