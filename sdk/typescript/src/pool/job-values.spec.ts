import { createHash } from 'node:crypto';
import { deserialize, serialize } from 'node:v8';
import * as fc from 'fast-check';
import { limits } from '@das/contracts';
import { registerClass } from './classes.js';
import { type EncodedItem, encodeItem, storeItems } from './job-items.js';
import { openValue } from './job-values.js';
import { toTarget } from './targets.js';
import { decodeValue, encodeValue } from './values.js';
import { type WorkerApi, createMap } from './worker.js';

const objects = new Map<string, Buffer>();
const load = (digest: string) => Promise.resolve(objects.get(digest)!);
function put(bytes: Uint8Array): Promise<string> {
  const digest = createHash('sha256').update(bytes).digest('hex');
  objects.set(digest, Buffer.from(bytes));
  return Promise.resolve(digest);
}

async function storeAll(items: readonly EncodedItem[], store: typeof put) {
  const digests = new Set<string>();
  const lines = await Array.fromAsync(storeItems(items, store, digests));
  return { lines, objects: [...digests] };
}
const toLine = async (item: unknown) => (await storeAll([encodeItem(item, 0)], put)).lines.join();
const das: WorkerApi = {
  attempt: 1,
  context: { poolJob: { name: 'echo' } },
  startUp: (start) => start(),
  put,
  object: jest.fn(),
};
const facts = { folder: '/' };
const echo = createMap(das, facts, async () => toTarget({ echo: (value: unknown) => value }));

/** Sends a value to a worker and back, each time as JSON. */
async function sendAndReturn(value: unknown): Promise<unknown> {
  const result = await echo(JSON.parse(await toLine(value)));
  return openValue(JSON.parse(JSON.stringify(result)), 'result', load);
}

/** Unlike `toEqual`, the format of V8 notices holes, -0 and shared references. */
const normalize = (value: unknown): Buffer => serialize(deserialize(serialize(value)));
const copyAsCall = (value: unknown): unknown => decodeValue(encodeValue(value, 'item'), 'item');

describe('an item or a result of `Pool.submit`', () => {
  it('arrives as the argument of a call does', async () => {
    const kinds = ['BigInt', 'BoxedValues', 'Date', 'Map', 'Set', 'TypedArray', 'SparseArray', 'NullPrototype'];
    const key = fc.oneof(fc.constantFrom('$value', '$error', 'text', 'toJSON'), fc.string({ maxLength: 3 }));
    const any = fc.anything({ ...Object.fromEntries(kinds.map((kind) => [`with${kind}`, true])), key });
    await fc.assert(
      fc.property(any, async (value) => {
        expect(deserialize(serialize(await sendAndReturn(value)))).toStrictEqual(
          deserialize(serialize(copyAsCall(value))),
        );
      }),
      { numRuns: 500 },
    );
  });

  const shared = { n: 1 };
  class Money {
    cents = 5;
  }
  registerClass(Money);
  it.each([
    ['undefined', undefined],
    ['an undefined field', { n: undefined }],
    ['minus zero', -0],
    ['a shared reference', [shared, shared]],
    ['an array with a named property', Object.assign([1], { name: 'x' })],
    ['an array with a hole and a named property', Object.assign(Array.from({ length: 0 }), { length: 1, name: 'x' })],
    ['an instance', new Money()],
    ['a forged envelope', { $value: { text: '[["Date","2027-01-01T00:00:00.000Z"]]' } }],
    ['a forged failure', { $error: { item: 0, message: 'no' } }],
    ['600 levels', Array.from({ length: 600 }).reduce((inner) => [inner], 1)],
  ])('travels in an envelope if it is %s', async (_, value) => {
    expect(Object.keys(JSON.parse(await toLine(value)) as object)).toEqual(['$value']);
    expect(normalize(await sendAndReturn(value))).toEqual(normalize(copyAsCall(value)));
  });

  it('stays as it is if it is plain JSON', async () => {
    const row = { id: 1, tags: ['a', null], inner: { $value: true }, empty: [] };
    expect(await toLine(row)).toBe(JSON.stringify(row));
    expect(await echo(row)).toEqual(row);
  });

  it('becomes an object if it does not fit into an item', async () => {
    const large = ['é'.repeat(limits.itemBytesMax / 2), Buffer.alloc(200_000, 1)];
    const { lines, objects: named } = await storeAll([...large, large[1]].map(encodeItem), put);
    expect(named).toHaveLength(2);
    const opened = await Promise.all(lines.map((line) => openValue(JSON.parse(line), 'item', load)));
    expect(opened[0] === large[0] && (opened[2] as Buffer).equals(large[1] as Buffer)).toBe(true);
  });

  it('is refused with its position if it cannot be sent', () => {
    expect(() => encodeItem({ onDone: () => 1 }, 4)).toThrow('item 5 failed: item.onDone cannot be sent');
  });

  it('is not uploaded if the job would have too many objects', async () => {
    const store = jest.fn();
    const items = Array(limits.objectsPerSubmissionMax + 1).fill(encodeItem(Buffer.alloc(200_000), 0));
    await expect(storeAll(items, store)).rejects.toThrow('divide the items among several jobs');
    expect(store).not.toHaveBeenCalled();
  });
});
