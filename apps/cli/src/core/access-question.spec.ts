import { formatAccessPrompt, formatAccessQuestion, parseAccessAnswer } from './access-question.js';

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

it('a question about the private paths of a project shows each one, and offers to run without them', () => {
  const question = { node: 'm2', omitted: ['.env', 'conf/db.yaml'] };
  expect(formatAccessQuestion(question)).toMatch(/\n {2}\.env\n {2}conf\/db\.yaml\n[^]*saved in \.dasignore/);
  expect(formatAccessPrompt(question)).toBe('Run without them? [y/a/N] ');
});
