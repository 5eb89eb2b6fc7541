import { decodeExactly, decodeFileName, encodeExactly, isOutside } from './file-name.js';

describe('the name of a file', () => {
  it.each([
    [Buffer.from('é € 😀.txt'), 'é € 😀.txt'],
    [Buffer.from('été.txt', 'latin1'), '%E9t%E9.txt'],
    [Buffer.concat([Buffer.from('😀'), Buffer.of(0xf0, 0x9f, 0x98), Buffer.from('é')]), '😀%F0%9F%98é'],
    [Buffer.of(0xe2, 0x82), '%E2%82'],
  ])('is text, and other bytes are written as numbers: %j', (name, text) => {
    expect(decodeFileName(name)).toBe(text);
    expect(encodeExactly(decodeExactly(name))).toEqual(name);
  });
});

describe('a relative path', () => {
  it('leads out of its folder only if its first part is ..', () => {
    expect(['..', '../a', '/a'].map(isOutside)).toEqual([true, true, true]);
    expect(['', '..cache', '...', 'a/..b', '..a/b'].some(isOutside)).toBe(false);
  });
});
