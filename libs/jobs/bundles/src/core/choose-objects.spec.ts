import { chooseObjects } from './choose-objects.js';

const mib = 1024 * 1024;
const choose = (sizes: Record<string, number>): string[] =>
  [
    ...chooseObjects(
      Object.entries(sizes).map(([path, bytes]) => ({ path, bytes })),
      (path) => /\.(py|js)$/.test(path),
    ),
  ].sort();
const createMany = (count: number): Record<string, number> =>
  Object.fromEntries(Array.from({ length: count }, (_, n) => [`data/${1000 + n}`, mib]));

describe('chooseObjects', () => {
  it('chooses large files, but no sources that a node must parse', () => {
    const sources = { 'lib.py': 2 * mib, 'requirements.txt': 2 * mib };
    const others = { small: mib, large: mib + 1, 'node_modules/a/b.js': 2 * mib };
    expect(choose({ ...sources, ...others })).toEqual(['large', 'node_modules/a/b.js']);
  });

  it('chooses small files when the encoded bundle is full', () =>
    expect(choose({ ...createMany(65), 'z.py': mib })).toEqual(['data/1063', 'data/1064']));

  it('refuses a file that is too large for an object, and too many objects', () => {
    expect(() => choose({ huge: 65 * 1024 * mib })).toThrow('"huge" is larger than 64 GiB');
    expect(() => choose(createMany(10_065))).toThrow('10001 files');
  });
});
