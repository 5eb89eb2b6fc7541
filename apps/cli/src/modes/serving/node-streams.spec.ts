import { formatTrustNote } from './node-streams.js';

describe('the note about remote execution', () => {
  it.each([
    [[], ''],
    [['/home/ann/video'], ', as well as ~/video'],
    [['/a/b', '/a', '/ab'], ', as well as /a, /ab'],
    [['/home/anna', '/a', '/b', '/c', '/d'], ', as well as /home/anna, /a, /b and 2 more'],
  ])('names the work folders %j', (folders, text) =>
    expect(formatTrustNote(['lab-2'], folders, '/home/ann')).toContain(`that items name${text}.`),
  );
});
