import { formatTrustNote } from './node-streams.js';

describe('the note on trust', () => {
  it.each([
    [[], 'temporary folders'],
    [['/home/ann/video'], '~/video'],
    [['/a/b', '/a', '/ab'], '/a and /ab'],
    [['/home/anna', '/a', '/b', '/c', '/d'], '/home/anna, /a and 3 others'],
  ])('names the folders %j in lines that fit a terminal', (folders, text) => {
    const lines = `note: ${formatTrustNote(['lab-2', 'lab-3'], folders, '/home/ann')}`.split('\n');
    expect(lines.at(-1)).toBe(`  writable: files in ${text}`);
    expect(lines.filter((line) => line.length > 80)).toEqual([]);
  });
});
