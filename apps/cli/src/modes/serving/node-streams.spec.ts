import { formatNote } from '../../core/format-note.js';
import { formatTrustNote } from './node-streams.js';

describe('the note on trust', () => {
  it.each([
    [[], '/tmp'],
    [['/tmp'], '/tmp'],
    [['/home/ann/video'], '~/video and /tmp'],
    [['/a/b', '/a', '/ab'], '/a, /ab and /tmp'],
    [['/home/anna', '/a', '/b', '/c', '/d'], '/home/anna, /a and 4 others'],
  ])('names the folders %j', (folders, text) =>
    expect(formatTrustNote(['lab-2', 'lab-3'], folders, '/home/ann', false)).toBe(
      `lab-2 and lab-3 can read job files and variables, and write in ${text}`,
    ),
  );

  it.each([
    [false, 1],
    [true, 3],
  ])('fits a terminal (with software: %s) in %d lines', (sendsSoftware, lines) => {
    const note = formatTrustNote(['lab1'], ['/home/ann/videos'], '/home/ann', sendsSoftware);
    expect(formatNote(note, 80).split('\n')).toHaveLength(lines);
  });
});
