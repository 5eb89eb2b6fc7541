import { Readable } from 'node:stream';
import { checkJsonOptions, convertItems, toLine } from './items.js';

const readItems = async (...args: Parameters<typeof convertItems<string>>) => Array.fromAsync(convertItems(...args));

describe('the items of a job', () => {
  const { signal } = new AbortController();

  it('can come from a stream, until the signal aborts', async () => {
    expect(await readItems(Readable.from(['a', 2]), toLine, signal)).toEqual(['"a"', '2']);
    await expect(readItems(Readable.from(['a']), toLine, AbortSignal.abort(new Error('enough')))).rejects.toThrow(
      'enough',
    );
  });

  it('are copied at once from an array, which the caller may then reuse', async () => {
    const batch = [1, 2];
    const lines = readItems(batch, toLine, signal);
    batch.length = 0;
    expect(await lines).toEqual(['1', '2']);
  });

  it.each([[Promise.resolve([1])], [{ a: 1 }], [5], [null]])('must be iterable (%p)', (items) =>
    expect(readItems(items as never, toLine, signal)).rejects.toThrow('must be an array or another iterable'),
  );

  it.each([[new Map()], [new Set()], [Promise.resolve()], [Buffer.from('a')], [new Float64Array(1)], [NaN]])(
    'are rejected if JSON would lose their content (%p)',
    (value) => expect(() => toLine({ deep: [value] }, 3)).toThrow(/^item 4 failed: .* cannot be sent as JSON/),
  );

  it('are rejected if JSON would lose their class', () => {
    class Order {
      price = 1;
    }
    expect(() => toLine({ orders: [new Order()] }, 0)).toThrow('item.orders[0] is an instance of Order');
  });

  it('can define their own JSON', () => {
    expect(toLine([new Date(0), { absent: undefined }], 0)).toBe('["1970-01-01T00:00:00.000Z",{}]');
  });
});

describe('the params of a job', () => {
  it('are refused if JSON would lose a part of them', () => {
    expect(() => checkJsonOptions({ params: { names: ['a'] } })).not.toThrow();
    expect(() => checkJsonOptions({ params: { names: new Set('a') } })).toThrow('params: a value of the type Set');
    expect(() => checkJsonOptions({ metadata: { id: 1n } })).toThrow('metadata: ');
  });
});
