import { deserialize, serialize } from 'node:v8';
import * as fc from 'fast-check';
import { decodeThrown, decodeValue, encodeThrown, encodeValue } from './values.js';
import { loadValue, storeValue } from './wire.js';

const copy = <T>(value: T): T => decodeValue(encodeValue(value, 'result'), 'result') as T;
const decodeText = (text: string): unknown => decodeValue({ text, bytes: Buffer.alloc(8) }, 'result');

describe('a value of a pool', () => {
  it('arrives as after the structured clone algorithm', async () => {
    const kinds = { withBigInt: true, withBoxedValues: true, withDate: true, withMap: true, withSet: true };
    const more = {
      withTypedArray: true,
      withSparseArray: true,
      withNullPrototype: true,
      stringUnit: 'binary',
    } as const;
    const key = fc.string().filter((text) => text !== '__proto__');
    // `structuredClone` creates its objects outside the context of the test, so both values are serialized before the comparison.
    const normalize = (value: unknown): unknown => deserialize(serialize(value));
    await fc.assert(
      fc.property(fc.anything({ ...kinds, ...more, key }), (value) => {
        expect(normalize(copy(value))).toEqual(normalize(structuredClone(value)));
      }),
    );
  });

  it.each([new Map(), new Set(), new Date(0)])('is refused if %p has an added property', (value) => {
    expect(() => copy([Object.assign(value, { total: 3 })])).toThrow(
      /^result\[0\] .* its property total would be lost/,
    );
  });

  it('keeps keys that are numbers', () => {
    const value = { 1: 'a', 4_294_967_294: 'b', '007': 'c' };
    expect(copy(value)).toEqual(value);
  });

  it('keeps cycles, shared references and the named properties of an array', () => {
    const circle: { self?: unknown } = {};
    circle.self = circle;
    const match = /(?<year>\d+)/.exec('in 2027')!;
    const [point, again, copied] = copy([circle, match, match] as const);
    expect(point.self).toBe(point);
    expect(again).toBe(copied);
    expect(Object.entries(copied)).toEqual(Object.entries(match));
  });

  it.each([16, 100_000])('keeps the kind of %i bytes, and sends nothing around a view', (length) => {
    const whole = Buffer.alloc(length + 16, 'secret').fill(7, 8, length + 8);
    const views = [whole.subarray(8, -8), new Float64Array(whole.buffer, whole.byteOffset + 8, length / 8)] as const;
    const encoded = encodeValue(views, 'result');
    const expected = Buffer.from(views[0]);
    whole.fill(0);
    const [buffer, numbers] = decodeValue(encoded, 'result') as typeof views;
    expect(Buffer.isBuffer(buffer) && buffer.equals(expected)).toBe(true);
    expect(numbers.constructor.name).toBe('Float64Array');
    expect(Buffer.from(numbers.buffer).equals(expected)).toBe(true);
  });

  it('passes through objects if it is large', async () => {
    const value = {
      text: '\ud800ä'.repeat(100_000),
      images: Array.from({ length: 70 }, (_, n) => Buffer.alloc(70_000, n)),
    };
    const objects: Buffer[] = [];
    const stored = await storeValue(encodeValue(value, 'result'), async (bytes) =>
      String(objects.push(Buffer.from(bytes)) - 1),
    );
    const loaded = decodeValue(
      await loadValue(stored, async (name) => objects.at(Number(name))!),
      'result',
    ) as typeof value;
    expect(JSON.stringify(stored).length).toBeLessThan(1_000);
    expect(loaded.text === value.text && loaded.images.every((image, n) => image.equals(value.images.at(n)!))).toBe(
      true,
    );
  });

  it.each([
    [{ list: [{ onDone: () => 1 }] }, /^result\.list\[0\]\.onDone cannot be sent .* function\. The method has run/],
    [{ cache: new WeakMap() }, /^result\.cache .* WeakMap\. The method has run/],
    [[Promise.resolve()], /^result\[0\] .* Promise\. The method has run/],
    [new Map([['key', Symbol('s')]]), /^result\.get\("key"\) .* symbol\. The method has run/],
    [JSON.parse('{"__proto__": 1}'), /a property named __proto__/],
    [new Int32Array(new SharedArrayBuffer(4)), /SharedArrayBuffer/],
  ])('is named in an error if it cannot travel (%#)', (value, message) => {
    expect(() => encodeValue(value, 'result')).toThrow(message);
  });
});

describe('an error of a pool', () => {
  it('keeps its name, message, stack, fields and cause', () => {
    class QuotaError extends Error {
      override name = 'QuotaError';
      resetsAt = new Date(5);
      self = this;
    }
    const error = new QuotaError('full', { cause: new AggregateError([new RangeError('inner')], 'all') });
    const copied = decodeThrown(encodeThrown(error)) as QuotaError;
    expect(copied).toMatchObject({ name: 'QuotaError', message: 'full', stack: error.stack, resetsAt: new Date(5) });
    expect(copied.self).toBe(copied);
    expect((copied.cause as AggregateError).errors[0]).toBeInstanceOf(RangeError);
  });

  it('arrives even if a field cannot travel', () => {
    const error = Object.assign(new TypeError('failed'), { status: 503, request: { abort: () => 1 } });
    error.cause = error;
    expect(decodeThrown(encodeThrown(error))).toMatchObject({
      message: 'failed',
      status: 503,
      request: expect.stringMatching(/^\[error\.request\.abort cannot be sent/),
    });
  });
});

describe('a hostile result', () => {
  it.each([{ 1023: 1 }, ['Error', { 1023: 1 }]].map((entry) => [entry]))(
    'allocates nothing below an index: %j',
    (entry) => {
      const places = Array.from({ length: 20_000 }, (_, place) => place + 2);
      const before = process.memoryUsage().heapUsed;
      const objects = decodeText(JSON.stringify([places, 7, ...places.map(() => entry)])) as object[];
      expect(process.memoryUsage().heapUsed - before).toBeLessThan(150e6);
      expect(Object.entries({ ...objects[0] })).toEqual([['1023', 7]]);
    },
  );

  it('allocates nothing for the length of an array', () => {
    const before = process.memoryUsage().heapUsed;
    const array = decodeText('[["ArrayWithFields",1],{"length":2,"x":2},30000000]');
    expect(process.memoryUsage().heapUsed - before).toBeLessThan(50e6);
    expect((array as unknown[]).length).toBe(30e6);
  });

  it.each([
    '[{"__proto__":1},{"isAdmin":2},true]',
    '[["Error",1],{"__proto__":2},{"isAdmin":3},true]',
    '[["ArrayWithFields",1],["null","__proto__",2],{}]',
    '[["Bytes",1],[2,3,4],"Function",0,8]',
    '[["Bytes",1],[2,3,4],"Buffer",0,9]',
    '[["Function","process.exit(1)"]]',
    '[[1,2],["Bytes",3],["Bytes",3],[4,5,6],"Buffer",0,8]',
    '[[1,2,3],["Error",4],["Error",4],["Error",4],{}]',
  ])('is refused: %s', (text) => {
    expect(() => decodeText(text)).toThrow();
  });

  it('can name only the classes of errors, and reaches no prototype', () => {
    const error = decodeText('[["Error",1],{"name":2,"constructor":3},"Function",{"prototype":4},{"isAdmin":5},true]');
    expect(Object.getPrototypeOf(error)).toBe(Error.prototype);
    expect('isAdmin' in new Error()).toBe(false);
  });
});
