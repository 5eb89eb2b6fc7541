import { chooseEntry } from './entry.js';
import { chooseEvictions } from './eviction.js';
import { findLinkTarget } from './links.js';

describe('chooseEntry', () => {
  it.each([
    [['job.py', 'main.py', 'x.py'], undefined, 'main.py'],
    [['__main__.py', 'job.py'], undefined, 'job.py'],
    [['a/main.py', 'only.py'], undefined, 'only.py'],
    [['a/main.py', 'job.py'], 'a/main.py', 'a/main.py'],
  ])('for %j (requested: %j) returns %s', (paths, wanted, entry) => {
    expect(chooseEntry(paths, wanted, ['.py'])).toBe(entry);
  });

  it('throws if the entry is not clear, or if the requested file is missing', () => {
    expect(() => chooseEntry(['a.py', 'b.py'], undefined, ['.py'])).toThrow('which of a.py, b.py');
    expect(() => chooseEntry(['a.py'], 'b.py', ['.py'])).toThrow('no file "b.py"');
  });
});

describe('findLinkTarget', () => {
  const links = new Map([
    ['a/l', '../b/m'],
    ['b/m', 'x.py'],
    ['out', '../../etc/passwd'],
    ['abs', '/etc/passwd'],
    ['r1', 'r2'],
    ['r2', 'r1'],
  ]);
  it('returns the file at the end of a chain of links', () => {
    expect(findLinkTarget('a/l', links, new Set(['b/x.py']))).toBe('b/x.py');
  });
  it.each(['out', 'abs', 'r1'])('throws for a link to another place: %s', (path) => {
    expect(() => findLinkTarget(path, links, new Set(['b/x.py']))).toThrow('the link');
  });
});

describe('chooseEvictions', () => {
  const folder = (digest: string, used: number, inUse = false) => ({ digest, bytes: 10, used, inUse });
  it('returns the least recently used folders', () => {
    expect(chooseEvictions([folder('a', 3), folder('b', 1), folder('c', 2)], 15)).toEqual(['b', 'c']);
  });
  it('never returns a folder in use', () => {
    expect(chooseEvictions([folder('a', 1, true), folder('b', 2, true), folder('c', 3)], 5)).toEqual(['c']);
  });
});
