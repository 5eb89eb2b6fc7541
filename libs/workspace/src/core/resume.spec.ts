import type { JobNote } from './proof.js';
import { type Stamps, describeVariables, findChange, findEarlierJob, needsSnapshot } from './resume.js';

describe('the description of the variables', () => {
  const counts = (name: string): boolean =>
    describeVariables({ A: '1', [name]: 'x' }) !== describeVariables({ A: '1' });

  it.each(['PATH', 'LANG', 'CFLAGS', 'TERMS', 'MY_DISPLAY', 'XDG_CONFIG_HOME', 'CUDA_VISIBLE_DEVICES'])(
    'includes %s',
    (name) => expect(counts(name)).toBe(true),
  );

  it.each(['_', 'OLDPWD', 'SHLVL', 'SSH_TTY', 'DISPLAY', 'TMUX_PANE', 'TERM_SESSION_ID', 'XDG_SESSION_ID', 'DAS_URL'])(
    'omits %s',
    (name) => expect(counts(name)).toBe(false),
  );

  it('depends on the values, and not on the order', () => {
    const others = [
      { B: '2', A: '1' },
      { A: '2', B: '1' },
    ];
    expect(others.map((other) => describeVariables(other) === describeVariables({ A: '1', B: '2' }))).toEqual([
      true,
      false,
    ]);
  });
});

describe('the earlier job', () => {
  const code = { language: 'python', filename: 'a.py', digest: 'd' } as const;
  const next: JobNote = {
    cluster: 'c',
    folder: '/p',
    grants: { include: [], variables: [] },
    code,
    params: { a: 1, b: 2 },
    resumable: { variables: 'v', submittedAt: 9 },
  };
  const at = (submittedAt: number, variables = 'v'): JobNote => ({
    ...next,
    job: `j-${submittedAt}`,
    resumable: { variables, submittedAt },
  });

  it('is the newest one with the same variables', () =>
    expect(findEarlierJob([at(1), at(3), at(4, 'other'), at(2)], next)).toEqual(at(3)));

  it('is named if only its variables differ', () =>
    expect(findEarlierJob([at(1, 'x'), at(2, 'y')], next)).toMatch(/variables differ .* j-2$/));

  it.each<Partial<JobNote>>([
    { cluster: 'other' },
    { folder: '/q' },
    { codeFolder: '/q' },
    { code: { ...code, digest: 'e' } },
    { params: { a: 1 } },
    { job: undefined },
    { resumable: undefined },
  ])('is no job with %p', (other) => expect(findEarlierJob([{ ...at(1), ...other }], next)).toMatch(/^no earlier job/));
});

it.each<[Stamps, Stamps, string | undefined]>([
  [{ a: '1' }, { a: '1' }, undefined],
  [{ a: '1' }, { a: '2' }, 'a has changed'],
  [{ a: '1' }, {}, 'a is missing'],
  [{}, { a: '1' }, 'a is new'],
  [{ a: '1', z: '1' }, { b: '1', z: '2' }, 'z has changed'],
  [{ a: null, b: null }, { a: '1' }, undefined],
  [{ a: '1' }, { a: null, b: null }, undefined],
])('the change from %j to %j is: %s', (before, now, expected) => {
  const change = findChange(before, now);
  expect(change && `${change.path} ${change.kind}`).toBe(expected);
});

it.each([
  [{}, false],
  [{ elapsedMs: 5_000 }, true],
  [{ isUnfinished: true }, true],
  [{ continues: true }, true],
])('a short job that has succeeded, but with %j, needs a snapshot: %s', (job, expected) =>
  expect(needsSnapshot({ continues: false, isUnfinished: false, elapsedMs: 4_999, ...job })).toBe(expected),
);
