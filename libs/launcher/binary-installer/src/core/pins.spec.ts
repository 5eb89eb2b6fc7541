import { readDebData } from './deb.js';
import { type Archive, type Pin, getFileName, listAddresses, listArchives, placeEntry, sumBytes } from './pins.js';

const archive: Archive = {
  urls: ['https://deb.debian.org/debian/pool/a.deb', 'https://archive/1'],
  sha256: 'a',
  bytes: 3,
};

it('replaces all addresses with the mirror of their repository', () => {
  expect(listAddresses(archive, { DAS_DEBIAN_MIRROR: 'http://m/d/' })).toEqual(['http://m/d/pool/a.deb']);
  expect(listAddresses(archive, { DAS_CONDA_MIRROR: 'http://m' })).toEqual(archive.urls);
  expect(getFileName(archive)).toBe('a.deb');
});

it('counts a shared archive once', () => {
  const pin: Pin = { id: 'a', main: 'a', keep: [], archives: [archive] };
  expect(sumBytes(listArchives([pin, pin]))).toBe(3);
});

it('moves, keeps and drops whole names', () => {
  const cut = { move: { 'usr/sbin': 'bin' }, keep: ['bin/a', 'lib'], drop: ['lib/test'] };
  const placed = ['./usr/sbin/a', 'bin/ab', 'lib/test/x', 'lib/tests'].map((path) => placeEntry(path, cut));
  expect(placed).toEqual(['bin/a', undefined, undefined, 'lib/tests']);
  expect(placeEntry('bin/a', { keep: ['bin'] })).toBe('bin/a');
});

it('finds the files of a Debian package after a member of odd size', () => {
  const toMember = (name: string, text: string): string => name.padEnd(48) + `${text.length}`.padEnd(12) + text;
  const start = `!<arch>\n${toMember('control', 'odd')}\n`;
  expect(readDebData(Buffer.from(start + toMember('data.tar.xz', 'files')))).toEqual(Buffer.from('files'));
  expect(() => readDebData(Buffer.from(start))).toThrow('no member');
});
