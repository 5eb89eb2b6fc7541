import { readFileSync } from 'node:fs';
import { runInNewContext } from 'node:vm';
import * as fc from 'fast-check';
import { Fail, isFinal } from '../fail.js';
import { registerClass } from './classes.js';
import { toPlainJson } from './job-values.js';
import { decodeThrown, decodeValue, encodeThrown, encodeValue } from './values.js';

const copy = <T>(value: T): T => decodeValue(encodeValue(value, 'result'), 'result') as T;
const copyThrown = <T>(value: T): T => decodeThrown(encodeThrown(value)) as T;
const toEncoded = (text: string) => ({ text, bytes: Buffer.alloc(8) });

/** The members of `Author` that have run. */
const ran: string[] = [];

class Author {
  books: Array<{ author: Author }> = [];
  constructor() {
    ran.push('constructor');
  }
  set name(_: string) {
    ran.push('setter');
  }
  get class(): number {
    return ran.push('getter');
  }
  [Symbol.toPrimitive](): number {
    return ran.push('conversion');
  }
  *[Symbol.iterator](): Generator<number> {
    yield ran.push('iterator');
  }
}

class Secret {
  readonly #content: unknown;
  constructor(content: unknown) {
    this.#content = content;
  }
  reveal(): unknown {
    return this.#content;
  }
}

class Missing extends Error {
  entity: unknown = Author;
}

class Unknown {
  id = 1;
}

registerClass(Author);
registerClass(Missing);
registerClass(Secret, { encode: (secret) => secret.reveal(), decode: (content) => new Secret(content) });

function catchError(run: () => unknown): Error {
  try {
    run();
  } catch (thrown) {
    return thrown as Error;
  }
  throw new Error('nothing was thrown');
}

describe('an instance of an unknown class', () => {
  it.each([
    ['Unknown', new Unknown()],
    ['Rows', new (class Rows extends Array {})()],
    ['Cache', new (class Cache extends Map {})()],
    ['Tags', new (class Tags extends Set {})()],
    ['Day', new (class Day extends Date {})()],
    ['Pixels', new (class Pixels extends Uint8Array {})()],
    ['Link', new (class Link extends URL {})('http://a')],
    ['Poet', new (class Poet extends Author {})()],
    ['Returned', new (class Returned extends Error {})()],
    ['Map', runInNewContext('new (class Map {})') as object],
    ['Buffer', Object.setPrototypeOf(Buffer.of(1), Object.create(Buffer.prototype, { x: {} }) as object) as object],
  ])('is refused with its path, its class and the remedies: %s', (name, value) => {
    const error = catchError(() => copy({ list: [new Map([['key', new Secret({ value })]])] }));
    expect(error.message).toContain('result.list[0].get("key").value cannot be sent');
    expect(error.message).toMatch(new RegExp(`registerClass\\(${name}\\).* The method has run`));
    expect(isFinal(error)).toBe(true);
    expect(toPlainJson(value, Infinity)).toBeUndefined();
    expect(() => encodeValue([new Set([value])], 'arguments')).toThrow('Nothing has run');
  });

  it.each([
    [Object.create({ inherited: 1 }), 'inherits from an object'],
    [Object.create(Object.assign(Object.create(null) as object, { inherited: 1 })), 'inherits from an object'],
    [Object.defineProperty({}, 'toJSON', { value: () => 1 }), 'toJSON would be lost'],
    [Object.assign(new Author(), { [Symbol('key')]: 1 }), 'key is a symbol'],
    [Object.assign(new Author(), { run: () => 1 }), /^result\.run .* encode and decode/],
    [Object.defineProperty({}, 'total', { enumerable: true, get: () => BigInt('x') }), 'The method has run'],
  ])('is like any other object that would lose a part (%#)', (value, message) => {
    expect(toPlainJson(value, Infinity)).toBeUndefined();
    expect(() => copy(value)).toThrow(message);
  });

  it('is not confused with the built-in classes of another context', () => {
    const values = runInNewContext(
      '[{}, [], new Map(), new Date(0), /a/, new TypeError(), new Uint8Array(1)]',
    ) as object[];
    const ofNode = [catchError(() => readFileSync('/missing')), catchError(() => readFileSync('\0'))];
    const all = [...values, ...ofNode, new URL('http://a'), Buffer.of(1)];
    expect(copy(all).map((one) => one.constructor.name)).toEqual(all.map((one) => one.constructor.name));
    expect(copy(Object.create(Object.create(null) as object))).toEqual({});
  });
});

describe('an instance of a registered class', () => {
  it('keeps its class, its hidden properties and its cycles, and none of its code runs', () => {
    const author = Object.defineProperties(new Author(), {
      name: { value: 'Ada' },
      0: { enumerable: true, writable: true },
    });
    author.books.push({ author });
    Reflect.set(author, 0, author);
    ran.length = 0;
    const [copied, secret] = copy([author, new Secret(author)] as const);
    expect(ran).toEqual([]);
    expect(copied).toBeInstanceOf(Author);
    expect(copied.name).toBe('Ada');
    expect(Object.keys(copied)).toEqual(['0', 'books']);
    expect([copied.books.at(0)!.author, Reflect.get(copied, 0), secret.reveal()].every((one) => one === copied)).toBe(
      true,
    );
  });

  it.each([undefined, 0, '', null])('can be encoded as %p', (content) => {
    expect(copy(new Secret(content)).reveal()).toBe(content);
  });

  it('fails when a private field is read, if only its prototype was restored', () => {
    class Token extends Secret {}
    registerClass(Token);
    expect(() => copy(new Token(1)).reveal()).toThrow('private');
  });

  it('cannot contain itself if it is decoded by a function', () => {
    const content: unknown[] = [];
    content.push(new Secret(content));
    expect(() => copy(content[0])).toThrow('contains itself');
  });

  it('is read from the stored format', () => {
    const stored =
      '[["Instance",1],{"class":2,"hidden":3,"$content":5},"Author",[4],"name",{"name":6},["Instance",7],{"class":8,"isEncoded":9,"$content":10},"Secret",true,5]';
    expect((decodeValue(toEncoded(stored), 'result') as { name: Secret }).name.reveal()).toBe(5);
    const read = (name: string) => () => decodeValue(toEncoded(stored.replace('Author', name)), 'result');
    expect(read('Writer')).toThrow('class Writer, which the receiving process has not registered');
    expect(read('Secret')).toThrow('without encode and decode');
  });
});

describe('registerClass', () => {
  const createUser = () => class User {};

  it.each([
    [() => registerClass(undefined as never), 'circular import'],
    [() => registerClass(class extends Unknown {}), 'has no name'],
    [() => registerClass(class Cache extends Map {}), 'registerClass(Cache, { encode, decode })'],
    [() => registerClass(Unknown, { encode: String } as never), 'both of the functions'],
    [() => registerClass(Unknown, { parse: String } as never), 'no option parse'],
    [() => [createUser(), createUser()].forEach((type) => registerClass(type)), 'two classes are registered as User'],
  ])('refuses a wrong call (%#)', (register, message) => expect(register).toThrow(message));

  it('accepts a class again after a hot reload, and never gives an instance another class unless both have the same option name', async () => {
    const Old = createUser();
    const New = createUser();
    registerClass(Old);
    await Promise.resolve();
    registerClass(New);
    expect(copy(new New())).toBeInstanceOf(New);
    expect(() => copy(new Old())).toThrow('another class was registered as User');
    for (const type of [Old, New]) registerClass(type, { name: 'User' });
    expect(copy(new Old())).toBeInstanceOf(New);
  });

  it('is shared with another copy of the package, as is the meaning of Fail', async () => {
    class Shared {}
    await jest.isolateModulesAsync(async () => {
      (await import('./classes.js')).registerClass(Shared);
      expect(isFinal(new (await import('../fail.js')).Fail())).toBe(true);
    });
    expect(copy(new Shared())).toBeInstanceOf(Shared);
    expect([new Error(), undefined, 'text'].some(isFinal)).toBe(false);
  });
});

describe('a thrown error', () => {
  it('keeps a registered class, even if a field cannot travel', () => {
    const copied = copyThrown(new Missing('no author', { cause: new Fail('stop') }));
    expect(copied).toBeInstanceOf(Missing);
    expect(copied.cause).toBeInstanceOf(Fail);
    expect(copied).toMatchObject({ message: 'no author', entity: expect.stringContaining('cannot be sent') });
  });

  it('is not refused for the classes of its fields, or for a class that only the sender knows', () => {
    class Price {
      toJSON(): string {
        return '5 EUR';
      }
    }
    const error = Object.assign(new Missing('no'), { entity: [new Unknown(), new Price(), new Secret(2)] });
    expect(copyThrown(error).entity).toStrictEqual([{ id: 1 }, '5 EUR', expect.any(Secret)]);
    const foreign = decodeThrown(toEncoded(encodeThrown(error).text.replace(/"(Missing|Secret)"/g, '"Other"')));
    expect(Object.getPrototypeOf(foreign)).toBe(Error.prototype);
    expect(foreign).toMatchObject({ message: 'no', entity: [{ id: 1 }, '5 EUR', 2] });
  });
});

describe('a generated hostile result', () => {
  const index = fc.integer({ min: -1, max: 9 });
  const words = ['Author', 'Secret', 'Unknown', 'Object', 'Function', '__proto__', 'constructor', 'Buffer', true, 0, 8];
  const keys = [
    'class',
    '$content',
    'hidden',
    'isEncoded',
    'isError',
    'name',
    'length',
    'constructor',
    'prototype',
    '__proto__',
  ];
  const entry = fc.oneof(
    fc.tuple(fc.constantFrom('Instance', 'Error', 'Bytes', 'Json', 'ArrayWithFields', 'Set', 'Object'), index),
    fc.dictionary(fc.constantFrom(...keys), index, { maxKeys: 3 }),
    fc.array(index, { maxLength: 3 }),
    fc.constantFrom<unknown>(...words),
  );
  /** The entries 6 to 9 are a valid instance, which the others can misuse. */
  const instance = [['Instance', 7], { class: 8, $content: 9 }, 'Author', { name: 8 }];
  const prototypes = [Object, Array, Error, Function, Author, Secret].map((type) => type.prototype as object);
  const describePrototypes = () => prototypes.map((one) => [Object.getPrototypeOf(one), Reflect.ownKeys(one)]);

  it('runs no code of a class, creates no unknown instance, and changes no prototype', async () => {
    const before = describePrototypes();
    ran.length = 0;
    await fc.assert(
      fc.property(fc.array(entry, { minLength: 6, maxLength: 6 }), (entries) => {
        let value: unknown;
        try {
          value = decodeValue(toEncoded(JSON.stringify([...entries, ...instance])), 'result');
        } catch {
          // Most of these texts are invalid.
        }
        return ran.length === 0 && !(value instanceof Unknown) && typeof value !== 'function';
      }),
      { numRuns: 10_000 },
    );
    expect(describePrototypes()).toEqual(before);
  });
});

describe('a hostile instance', () => {
  class Digits {
    constructor(readonly text: string) {}
  }
  class Account {
    toJSON(): object {
      return {};
    }
  }
  const decode = jest.fn((text: string) => new Digits(text));
  registerClass(Digits, { encode: ({ text }) => text, decode });
  registerClass(Account);
  const read = (...entries: unknown[]): unknown => decodeValue(toEncoded(JSON.stringify(entries)), 'result');

  it('cannot make the reader walk through the holes of an array', () => {
    const sparse = [-7, 2 ** 32 - 1];
    const instance = read(['Instance', 1], { class: 2, hidden: 3, $content: 4 }, 'Account', sparse, {});
    expect(instance).toBeInstanceOf(Account);
    expect(() => read(['Instance', 1], { class: 2, isEncoded: 3, $content: 4 }, 'Digits', true, sparse)).toThrow(
      'too much',
    );
  });

  it('cannot pass one large text to decode without end', () => {
    const places = Array.from({ length: 5_000 }, (_, place) => 5 + place);
    const shared = [{ class: 2, isEncoded: 3, $content: 4 }, 'Digits', true, '1'.repeat(100_000)];
    expect(() => read(places, ...shared, ...places.map(() => ['Instance', 1]))).toThrow('repeat too much content');
    expect(decode.mock.calls.length).toBeLessThan(400);
    expect(copy(places.map(() => new Digits('1.50')))).toHaveLength(5_000);
  });

  it.each(['toJSON', 'constructor'])('cannot hide the member %s, on which serializers rely', (key) => {
    expect(() => read(['Instance', 1], { class: 2, $content: 3 }, 'Account', { [key]: 4 }, null)).toThrow('would hide');
  });
});

describe('a thrown error of an unknown class', () => {
  class RequestError extends Error {
    config = { password: 'secret' };

    toJSON(): object {
      return { message: this.message };
    }
  }

  it('keeps its JSON, also inside another error', () => {
    const thrown = Object.assign(new RequestError('outer'), { response: { cause: new RequestError('inner') } });
    const arrived = copyThrown(thrown);
    expect(JSON.stringify([arrived, arrived.response])).toBe(JSON.stringify([thrown, thrown.response]));
    expect(arrived.response.cause).toMatchObject({ message: 'inner', config: { password: 'secret' } });
  });
});
