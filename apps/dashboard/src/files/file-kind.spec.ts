import { canShowPicture, decodeStart, formatPath } from './file-kind.js';

describe('the files of a job on the page', () => {
  it.each([
    ['a/b.PNG', 100, true, true],
    ['b.jpeg', 10e6, false, true],
    ['b.jpg', 1e9, false, false],
    ['b.svg', 1e6, false, true],
    ['b.png.html', 100, false, false],
  ])('shows %s with %d bytes as a picture in the list: %s, and in the preview: %s', (path, bytes, ...expected) => {
    expect([canShowPicture({ path, bytes }, 'list'), canShowPicture({ path, bytes }, 'preview')]).toEqual(expected);
  });

  it('shows characters that would hide or reverse a part of a name', () => {
    expect(formatPath('é 图\n\u202egnp.exe')).toBe('é 图\\u000a\\u202egnp.exe');
  });

  it('shows the start of a text without a cut character, and no binary content', () => {
    expect(decodeStart(new TextEncoder().encode('aé').slice(0, 2))).toBe('a');
    expect(decodeStart(Uint8Array.of(65, 0))).toBeUndefined();
  });
});
