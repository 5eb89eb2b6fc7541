import { annotateOption } from '@das/contracts';
import { Warnings } from './warnings.js';

const annotations = [
  annotateOption('include'),
  annotateOption('include', '--include .env', ['.env']),
  annotateOption('env', '--env TOKEN', ['TOKEN']),
  annotateOption('include', 'this before your command:\n  --include ../data', ['../data']),
  annotateOption('network'),
  annotateOption('concurrency', '--jobs'),
];

it.each([
  [
    'm2 may not read .env; add --include .env, or --env TOKEN.',
    "m2 may not read .env; add include: ['.env'], or env: ['TOKEN'].",
  ],
  ['add this before your command:\n  --include ../data', "add include: ['../data']"],
  ['it needs --network; or run `das run --sandbox x`', 'it needs network: true; or run `das run --sandbox x`'],
  ['send it with --include, or raise --jobs', 'send it with the option include, or raise --jobs'],
  ['a node says \u001b[2J', 'a node says \\u001b[2J'],
])('shows the note %j once, with the options of the client', (note, expected) => {
  const show = jest.fn();
  const { warn } = new Warnings(show);
  warn(note, annotations);
  warn(note, annotations);
  expect(show.mock.calls).toEqual([[expected]]);
});

it('shows a note without annotations as it is, and no confirmation of a stop', () => {
  const show = jest.fn();
  const { warn } = new Warnings(show);
  warn('add --sandbox');
  warn('no node runs a part of this job', [{ code: 'stopConfirmed' }]);
  expect(show.mock.calls).toEqual([['add --sandbox']]);
});
