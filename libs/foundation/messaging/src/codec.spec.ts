import { decodeJson } from './codec.js';

it('refuses bytes that are not UTF-8 instead of replacing them', () => {
  expect(decodeJson(Buffer.from('"é"'))).toBe('é');
  expect(() => decodeJson(Buffer.from('"é"', 'latin1'))).toThrow('not UTF-8');
});
