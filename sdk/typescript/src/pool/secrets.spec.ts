import * as fc from 'fast-check';
import { maskSecrets, restoreSecrets, selectSecrets } from './secrets.js';
import { decodeThrown, encodeThrown } from './values.js';

const url = 'postgres://ada:correct-horse-battery@db/shop';
const secrets = { DATABASE_URL: url, PIN: '4711<"ä', CACHE: 'redis://:hunter2@cache', DEBUG: '1', UNSET: undefined };

it.each([
  ['a message', new Error(`cannot reach ${url}`), 'horse'],
  ['a field', Object.assign(new Error('invalid'), { input: url }), 'horse'],
  ['a key', Object.assign(new Error('invalid'), { seen: { [url]: true } }), 'horse'],
  ['a cause', new Error('failed', { cause: new Error(encodeURIComponent(url)) }), 'horse'],
  ['a part of a value', new Error('wrong password correct-horse-battery'), 'horse'],
  ['the short password of a URL', new Error('wrong password hunter2'), 'hunter2'],
  ['a buffer', Object.assign(new Error('failed'), { stderr: Buffer.from(`pin ${secrets.PIN}`) }), '4711'],
  ['JSON in a text', new Error(JSON.stringify({ pin: secrets.PIN })), '4711'],
  ['a thrown text', secrets.PIN, '4711'],
])('masks a secret in %s, and restores it', (_, thrown, piece) => {
  const encoded = encodeThrown(thrown);
  const { value, spans } = maskSecrets(encoded, secrets);
  expect(`${encoded.text}${encoded.bytes.toString()}`).toContain(piece);
  expect(`${value.text}${value.bytes.toString()}`).not.toContain(piece);
  expect(restoreSecrets(value, spans, secrets)).toEqual(encoded);
});

it.each([
  ['postgres://u:p%40ss%21wd9@h', 'p@ss!wd9'],
  ['postgres://me@corp:azurepw1@h', 'azurepw1'],
  ['postgres://h/db?password=querypw1&ssl=1', 'querypw1'],
])('masks the password of %s by itself', (URL, password) =>
  expect(decodeThrown(maskSecrets(encodeThrown(password), { URL }).value)).toBe('********'),
);

it('restores every value exactly, also if secrets overlap', async () => {
  const text = fc.string({ unit: fc.constantFrom('a', 'b', '"', '*', 'ä', '\n'), maxLength: 30, size: 'max' });
  await fc.assert(
    fc.property(text, text, fc.array(fc.nat(2)), text, (A, B, order, other) => {
      const joined = order.map((at) => [A, B, other][at]).join('');
      const encoded = encodeThrown([joined, Buffer.from(joined)]);
      const { value, spans } = maskSecrets(encoded, { A, B });
      expect(restoreSecrets(value, spans, { A, B })).toEqual(encoded);
    }),
  );
});

it('keeps the variables of a node masked, because the client does not have them', () => {
  const ofWorker = selectSecrets({ DAS_MASKED_VARIABLES: 'LICENSE', LICENSE: 'abcdefgh', HOME: '/home/ada' });
  const { value, spans } = maskSecrets(encodeThrown('abcdefgh in /home/ada'), ofWorker);
  expect(decodeThrown(restoreSecrets(value, spans, {}))).toBe('******** in /home/ada');
});

it.each([
  [[[0, 1e9, 'PIN', 0]]],
  [[[2, -1, 'PIN', 0]]],
  [
    [
      [2, 3, 'PIN', 0],
      [0, 3, 'PIN', 0],
    ],
  ],
] as [[number, number, string, number][]][])('refuses the spans %j', (text) => {
  expect(() => restoreSecrets(encodeThrown('a longer text'), { text, bytes: [] }, secrets)).toThrow('invalid list');
});
