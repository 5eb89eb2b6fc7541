import { decodeText, encodeText } from './utf8.js';

it.each([
  ['valid text', [0x61, 0xc3, 0xa9, 0xe2, 0x82, 0xac, 0xf0, 0x9f, 0x98, 0x80]],
  ['overlong forms', [0xc0, 0x80, 0xe0, 0x80, 0x80, 0xf0, 0x80, 0x80, 0x80]],
  ['a surrogate, and a number beyond Unicode', [0xed, 0xa0, 0x80, 0xf4, 0x90, 0x80, 0x80]],
  ['incomplete characters', [0xe2, 0x61, 0x61, 0xe2, 0x82]],
])('restores the bytes of %s', (_, bytes) => {
  expect([...encodeText(decodeText(Uint8Array.from(bytes)))]).toEqual(bytes);
});

it('replaces a lone surrogate that stands for no byte', () => {
  expect(decodeText(encodeText('a\ud800'))).toBe('a\ufffd');
});
