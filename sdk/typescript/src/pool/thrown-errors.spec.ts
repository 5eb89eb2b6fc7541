import { registerClass } from './classes.js';
import { readThrown } from './error-values.js';
import { decodeThrown, encodeThrown } from './values.js';

class Hiding extends Error {
  passwordHash = 'HASH';

  toJSON(): object {
    return { message: this.message };
  }
}
class Coded extends Hiding {}
class Slim extends Error {
  passwordHash = 'HASH';
}

registerClass(Coded);
registerClass(Slim, {
  encode: ({ message, cause }) => ({ message, cause }),
  decode: ({ message, cause }) => new Slim(message, { cause }),
});

const copy = <T>(value: T): T => decodeThrown(encodeThrown(value)) as T;
const retry = (): void => undefined;
const refusal: unknown = expect.stringContaining('.retry cannot be sent');

/** Returns the error as it arrives in a program that has registered no class. */
function copyToStranger(error: Error): Error {
  const { text, bytes } = encodeThrown(error);
  return decodeThrown({ text: text.replace(/"(Coded|Slim|Account)"/, '"Other"'), bytes }) as Error;
}

describe.each([
  [Object.assign(new Error('socket'), { retry }), { message: 'socket', retry: refusal }],
  [{ retry, key: 'unrelated' }, refusal],
])('an error whose cause has a function (%#)', (cause, expected) => {
  it('keeps its JSON', () => {
    const own = Object.assign(new Error('no', { cause }), { passwordHash: 'HASH', toJSON: () => ({ message: 'no' }) });
    for (const error of [new Hiding('no', { cause }), own]) {
      expect(JSON.stringify(copy(error))).toBe('{"message":"no"}');
      expect(copy(error)).toMatchObject({ cause: expected });
    }
  });

  it('keeps its registered class and its hidden properties', () => {
    const copied = copy(Object.defineProperty(new Coded('no', { cause }), 'status', { value: 404 }));
    expect(copied).toBeInstanceOf(Coded);
    expect(Object.getOwnPropertyDescriptor(copied, 'status')).toMatchObject({ value: 404, enumerable: false });
  });

  it('sends only the fields that encode selects', () => {
    const error = new Slim('no', { cause });
    expect(encodeThrown(error).text).not.toMatch(/HASH|unrelated/);
    expect(copy(error)).toBeInstanceOf(Slim);
    expect(copy(error)).toMatchObject({ cause: expected });
  });
});

it.each([{ get: () => BigInt('x'), enumerable: true }, { value: () => BigInt('x') }, { value: () => [retry] }])(
  'sends no field of an error that cannot be described (%#)',
  (toJSON) => {
    const error = Object.defineProperty(new Hiding('no'), 'toJSON', toJSON);
    expect(encodeThrown(error).text).not.toContain('HASH');
    expect(copy(error)).toMatchObject({ message: 'no', stack: error.stack });
    expect(copy(new Coded('outer', { cause: error }))).toBeInstanceOf(Coded);
  },
);

it('keeps the class of an error whose JSON leads back to it', () => {
  const error: Coded = Object.assign(new Coded('no'), { toJSON: () => ({ error }) });
  expect(copy(error)).toBeInstanceOf(Coded);
});

it('replaces a thrown value that is no error', () => expect(copy({ retry })).toEqual(refusal));

describe('an error whose class only the sender has registered', () => {
  it('arrives as an Error if it was encoded', () => {
    const error = Object.assign(new Slim('no'), { name: 'SlimError' });
    expect(copyToStranger(error)).toBeInstanceOf(Error);
    expect(copyToStranger(error)).toMatchObject({ name: 'SlimError', message: 'no', stack: error.stack });
  });

  it('keeps its JSON', () => expect(JSON.stringify(copyToStranger(new Coded('no')))).toBe('{"message":"no"}'));
});

it('keeps the JSON of an instance in an error, although only the sender has registered its class', () => {
  class Account {
    password = 'secret';
    toJSON(): object {
      return { id: 1 };
    }
  }
  registerClass(Account);

  const error = copyToStranger(Object.assign(new Error('no'), { account: new Account() }));

  expect(JSON.stringify(error)).toBe('{"account":{"id":1}}');
});

describe.each(['name', 'message', 'stack'])('a hostile error with an instance as its %s', (key) => {
  const toString = jest.fn(() => 'converted');
  class Loud {}
  registerClass(Object.assign(Loud.prototype, { toString }).constructor, { name: key });

  it.each([[['Error', 4]], [['Instance', 5]]])('runs no method of it: %j', (root) => {
    const loud = [['Instance', 2], { class: 3, $content: 8 }, key];
    const error = [{ [key]: 1 }, { class: 6, isError: 7, $content: 4 }, 'Coded', true, {}];
    const thrown = decodeThrown({ text: JSON.stringify([root, ...loud, ...error]), bytes: Buffer.alloc(0) });
    const { name, message, stack } = readThrown(thrown);
    expect({ name, message, stack }).toEqual({
      name: 'Error',
      message: expect.any(String) as unknown,
      stack: undefined,
    });
    expect(toString).not.toHaveBeenCalled();
  });
});

it('keeps both errors of a failed `using` block', () => {
  const copied = copy(new SuppressedError(new Error('close'), new RangeError('query')));
  expect(copied).toBeInstanceOf(SuppressedError);
  expect([copied.error, copied.suppressed].map(String)).toEqual(['Error: close', 'RangeError: query']);
});
