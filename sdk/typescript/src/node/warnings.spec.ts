import { Warnings } from './warnings.js';

it.each([
  [
    'm2 may not read .env; add --include .env, or --env TOKEN.',
    "m2 may not read .env; add include: ['.env'], or env: ['TOKEN'].",
  ],
  ['add this before your command:\n  --include ../data', "add include: ['../data']"],
  ['it needs --network; or run `das run --sandbox x`', 'it needs network: true; or run `das run --sandbox x`'],
  ['a node says \u001b[2J', 'a node says \\u001b[2J'],
])('shows the note %j once, with the options of the client', (note, expected) => {
  const show = jest.fn();
  const { warn } = new Warnings(show);
  warn(note);
  warn(note);
  expect(show.mock.calls).toEqual([[expected]]);
});
