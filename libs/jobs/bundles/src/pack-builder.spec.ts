import { limits } from '@das/contracts';
import { sha256 } from './bundle.js';
import { PackBuilder, cutFromPack, type BuiltPack } from './pack-builder.js';

function pack(contents: readonly Buffer[]): Array<BuiltPack<Buffer>> {
  const builder = new PackBuilder<Buffer>();
  return [...contents.flatMap((content) => (builder.add(content, content) ? builder.take() : [])), ...builder.take()];
}

describe('PackBuilder', () => {
  const contents = Array.from({ length: 300 }, (_, n) => Buffer.alloc(limits.packedFileBytesMax - n, n));

  it('puts each file into a pack of bounded size, in order', () => {
    const packs = pack(contents);
    const found = packs.flatMap(({ content, files }) => files.map(([, file]) => cutFromPack(content, file)));
    expect(Buffer.concat(found).equals(Buffer.concat(contents))).toBe(true);
    expect(Math.max(...packs.map(({ content }) => content.length))).toBeLessThanOrEqual(limits.packBytesMax);
  });

  it('keeps the later packs if a file is added at the beginning', () => {
    const before = new Set(pack(contents).map(({ sha256 }) => sha256));
    const after = pack([Buffer.alloc(60_000, 'new'), ...contents]);
    expect(before.size).toBeGreaterThan(4);
    expect(after.filter(({ sha256 }) => !before.has(sha256)).length).toBeLessThanOrEqual(2);
  });

  it('ends a pack of empty files', () =>
    expect(pack(Array.from({ length: 10_000 }, () => Buffer.of())).length).toBeGreaterThan(1));
});

const content = Buffer.from('onetwo');
const toFile = (text: string, offset: number, bytes = text.length) => ({
  bytes,
  sha256: sha256(Buffer.from(text)),
  pack: { object: sha256(content), offset },
});

describe('cutFromPack', () => {
  it('returns the bytes of a file, also from a piece of the pack', () => {
    expect(cutFromPack(content, toFile('two', 3))).toEqual(Buffer.from('two'));
    expect(cutFromPack(content.subarray(2), toFile('two', 3), 2)).toEqual(Buffer.from('two'));
  });

  it.each([
    ['has another digest', toFile('two', 2), 0],
    ['ends after the pack', toFile('two', 3, 4), 0],
    ['starts before the piece', toFile('t', 0), 3],
  ])('refuses a file that %s', (_, file, start) => {
    expect(() => cutFromPack(content, file, start)).toThrow('does not have the file');
  });
});
