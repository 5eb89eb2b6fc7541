import { createManifest } from '../testing/manifests.js';
import type { WorkspaceManifest } from './manifest.js';
import { type Member, describeSeries, isOwnLog, selectHistoryJobs, selectConflictingJobs } from './series.js';

type Command = NonNullable<WorkspaceManifest['code']['command']>;

const toCode = (run: Command['run'], more: Partial<Command> = {}, digest = 'd'): Partial<WorkspaceManifest> => ({
  code: { language: 'command', filename: 'a.sh', digest, command: { run, words: [], ...more } },
});
const isSame = (common: Partial<WorkspaceManifest>, change: Partial<WorkspaceManifest>, log?: string): boolean =>
  describeSeries(createManifest(common), log) === describeSeries(createManifest({ ...common, ...change }), log);

describe('two jobs', () => {
  it.each<[string, boolean, Partial<WorkspaceManifest>, Partial<WorkspaceManifest>]>([
    ['another folder', false, {}, { folder: '/other' }],
    ['other parameters', false, {}, { params: { n: 1 } }],
    ['another order of the parameters', true, { params: { a: 1, b: 2 } }, { params: { b: 2, a: 1 } }],
    ['another text of a script', false, {}, { code: { language: 'python', filename: 'a.py', digest: 'e' } }],
    ['another shell text', false, toCode('shell'), toCode('shell', {}, 'e')],
    ['other words', false, toCode('words', { words: ['a'] }), toCode('words', { words: ['b'] })],
    ['a corrected program', true, toCode('file'), toCode('file', {}, 'e')],
    ['a program of another folder', false, toCode('file'), { codeFolder: '/other' }],
    ['other groups of items', true, toCode('words'), toCode('words', { values: { perLine: 1 } })],
    [
      'another value of --env',
      false,
      { grants: { include: [], variables: ['PASSWORD'] } },
      { variables: { PASSWORD: 'x' } },
    ],
  ])('with %s are in one series: %s', (_, expected, common, change) => expect(isSame(common, change)).toBe(expected));

  it.each([
    ['echo $A', 'A', false],
    ['echo ${#A}', 'A', false],
    ['echo A $AB $constructor', 'A', true],
    ['echo $PWD', 'PWD', true],
    ['outer {}', 'BASH_FUNC_inner%%', false],
    ['outer {}', 'A', false],
    ['echo {}', 'BASH_FUNC_inner%%', true],
  ])('that run %j with another %s are in one series: %s', (shellText, name, expected) => {
    const variables = {
      A: '1',
      PWD: '/',
      'BASH_FUNC_outer%%': '() { inner; }',
      'BASH_FUNC_inner%%': '() { outer $A; }',
    };
    expect(isSame({ shellText, variables }, { variables: { ...variables, [name]: '2' } })).toBe(expected);
  });

  it('with a job log differ only by its path and their folder', () => {
    expect(isSame({}, toCode('shell'), '/log')).toBe(true);
    expect(isSame({}, { folder: '/other' }, '/log')).toBe(false);
    expect(describeSeries(createManifest(), '/log')).not.toBe(describeSeries(createManifest(), '/other'));
  });
});

const toMembers = (...all: Partial<Member>[]): Member[] =>
  all.map((more, at) => ({ job: `j-${at}`, isOpen: false, hasJustRun: false, ...more }));
const listJobs = (members: Member[]): string => members.map(({ job }) => job).join(' ');

it('remembers the jobs since the beginning of the log, and all open ones', () => {
  expect(listJobs(selectHistoryJobs(toMembers({}, {})))).toBe('j-0 j-1');
  expect(listJobs(selectHistoryJobs(toMembers({}, { isFirst: true }, { isFirst: true }, { isOpen: true })))).toBe(
    'j-0 j-1 j-3',
  );
});

it('takes a job for a rival if it is open, or has run when the new one was started', () =>
  expect(listJobs(selectConflictingJobs(toMembers({ hasJustRun: true }, {}, { isOpen: true })))).toBe('j-0 j-2'));

describe('a job log', () => {
  const log = { bytes: 100, head: 'abc' };

  it.each<[string, boolean, typeof log, Partial<Member>[]]>([
    ['no job is known', false, log, []],
    ['it is unchanged', true, log, [{ log }]],
    ['a crash has shortened it', true, { bytes: 2, head: 'ab' }, [{ log }]],
    ['it has grown', false, { ...log, bytes: 101 }, [{ log }, {}]],
    ['it has another beginning', false, { ...log, head: 'abd' }, [{ log }]],
    ['the newest client was killed', true, { ...log, bytes: 101 }, [{}, { log }]],
    ['an older job has left it so', true, log, [{ log: { bytes: 1, head: 'x' } }, { log }]],
  ])('belongs to its series if %s: %s', (_, expected, now, members) =>
    expect(isOwnLog(now, toMembers(...members))).toBe(expected),
  );
});
