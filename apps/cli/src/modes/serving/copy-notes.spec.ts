import { listCopyNotes } from './copy-notes.js';

const list = (workFolders: string[], secretVariables: string[] = []): string[] =>
  listCopyNotes({ node: 'lab-2', workFolders, secretVariables }, '/home/ann');

describe('listCopyNotes', () => {
  it.each([
    [[], ''],
    [['/home/ann/video'], ', and read and write ~/video'],
    [['/a/b', '/a', '/ab'], ', and read and write /a, /ab'],
    [['/home/anna', '/a', '/b', '/c', '/d'], ', and read and write /home/anna, /a, /b and 2 more'],
  ])('names the work folders %j', (folders, text) =>
    expect(list(folders)).toEqual([
      `lab-2 runs items on a copy: it fetches the files that they read, and returns those that they write. It can read your software${text}.`,
    ]),
  );

  it('names the withheld variables, and the flag that sends one', () =>
    expect(list([], ['API_KEY', 'DB_PASS'])[1]).toBe(
      'these variables look secret, and stay on this machine: API_KEY, DB_PASS. To send one, add --env API_KEY',
    ));
});
