import { generateToken, isSignedToken } from './token-text.js';

const expiresAt = Date.UTC(2030, 0);
const { id, text } = generateToken({ key: 'key', expiresAt });

it('accepts a signed token only with its key, and until it expires', () => {
  expect(isSignedToken(text, 'key', expiresAt - 1)).toBe(true);
  expect(isSignedToken(text, 'key', expiresAt)).toBe(false);
  expect(isSignedToken(text, 'other', 0)).toBe(false);
});

it.each([
  ['a random token', generateToken().text],
  ['another ID', text.replace(id, 'a'.repeat(10))],
  ['a later expiry', text.replace(`${id}_A`, `${id}_B`)],
  ['a short secret', `das_${id}_A`],
])('refuses %s', (_, forged) => expect(isSignedToken(forged, 'key', 0)).toBe(false));
