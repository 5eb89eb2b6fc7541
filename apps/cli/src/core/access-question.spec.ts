import { formatAccessQuestion, parseAccessAnswer } from './access-question.js';

it('only a whole word agrees', () => {
  expect(['y', ' Yes', 'a', 'always'].map(parseAccessAnswer)).toEqual(['job', 'job', 'always', 'always']);
  expect(new Set([undefined, '', 'n', 'yarn', 'apt list', 'ya'].map(parseAccessAnswer))).toEqual(new Set(['no']));
});

it('a question says how far "always" reaches, and where it is saved', () => {
  expect(formatAccessQuestion({ node: 'm2', place: '~/.rc' })).toMatch(
    /file:\n {2}~\/\.rc\n[^]*always, for all jobs \(saved in ~\/\.config\/das\/include/,
  );
  expect(formatAccessQuestion({ node: 'm2', place: '~/db', project: '~/p' })).toMatch(
    /folder[^]*always, for jobs in ~\/p /,
  );
});
