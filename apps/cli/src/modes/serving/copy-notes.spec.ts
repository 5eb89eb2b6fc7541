import { formatCopyNote } from './copy-notes.js';

describe('the note about a copy', () => {
  it.each([
    [[], ''],
    [['/home/ann/video'], ', and read and write ~/video'],
    [['/a/b', '/a', '/ab'], ', and read and write /a, /ab'],
    [['/home/anna', '/a', '/b', '/c', '/d'], ', and read and write /home/anna, /a, /b and 2 more'],
  ])('names the work folders %j', (folders, text) =>
    expect(formatCopyNote({ node: 'lab-2', workFolders: folders }, '/home/ann')).toContain(`and variables${text}.`),
  );
});
