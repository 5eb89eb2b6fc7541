import { type JobView, reword } from '@das/contracts';
import { createNodeStatistics, createHosts } from '../../testing/node-statistics.js';
import { view } from '../../testing/stub-cluster.js';
import { type LocalCauses, listCauseNotes, describeAccess } from './cause-lines.js';

const hosts = createHosts(16, (number) => (number === 1 ? 5 : 0));

function listNotes(causes: object[], local: Partial<LocalCauses> = {}, more: object = {}, isBrief = true): string[] {
  const job = view('succeeded', {
    hosts,
    nodeStatistics: createNodeStatistics({ 'node-1': 9, ...hosts }, { causes }),
    ...more,
  }) as JobView;
  return listCauseNotes(job, { includes: [], lateHosts: [], ...local }, isBrief).map(
    ({ level, text }) => `${level}: ${text}`,
  );
}

const lock = { kind: 'refused', machines: ['m2', 'm3'], message: 'an item locks a', hint: 'Use b' };
const access = { kind: 'access', machines: ['m2'], message: 'an item reads x', hint: 'Add --include ~' };
const read = (place: string, more: object = {}) => ({
  node: 'm2',
  access: `reads ${place}/f`,
  place,
  isWritten: false,
  ...more,
});

it('a refusal has its cause, its remedy, and the mark of its senders', () =>
  expect(listNotes([lock, { ...lock, machines: ['m1'], message: 'no\nnote: \u001b[G' }])).toEqual([
    'advice: [m2] and m3 ran no item, because an item locks a. Use b',
    'advice: [m1] could not run some items, because no note: \\u001b[G. Use b',
  ]));

it('a note does not repeat the failure of the job', () =>
  expect(listNotes([lock], {}, { failure: { message: 'm2: an item locks a' } })).toEqual([]));

it('the note about a mount replaces the refusal of a host, unless that host shares the files', () => {
  const local = { mountNotes: new Map([['m2', 'a long note']]) };
  const refusal = { ...lock, machines: ['m2'] };
  expect(listNotes([refusal], local)).toEqual([]);
  expect(listNotes([{ ...refusal, annotations: [{ code: 'sharedStorage' }] }], local)).toHaveLength(1);
});

it('a program can replace the flags in the note about a private path', () => {
  const note = describeAccess(read("~/'a b'", { path: '/home/ann/a b', isWritten: true }), '/home/ann');
  const text = reword(note.message, note, (one) => (one.code === 'option' ? JSON.stringify(one.values) : undefined));
  expect(text).toMatch(/, or add \["~\/a b:rw"\]$/);
});

it('a clash is a warning, and comes last', () =>
  expect(listNotes([{ ...lock, kind: 'clash' }, lock]).at(-1)).toBe(
    'warning: [m2] and m3 found that an item locks a. Use b',
  ));

it('all idle hosts share one note, in which a late login explains only a host that has not answered', () => {
  const causes = [
    { kind: 'slow', machines: ['m1', 'm2'], message: 'it fetched' },
    { kind: 'unasked', machines: [...Object.keys(hosts).slice(2), 'saved'], message: 'it was short' },
  ];
  expect(
    listNotes(causes, {
      lateHosts: [
        ['m2', 'late'],
        ['m3', 'late'],
      ],
    }),
  ).toEqual([
    'idle: m2 ran no item, because it fetched. m3 ran no item, because late. m4, m5 and 11 others ran no item, because it was short',
  ]);
});

it('a late start explains a small share, but not at the end of a flawless run', () => {
  const local = { lateHosts: [['m1', 'late']] } as const;
  expect(listNotes([], local)).toEqual([]);
  expect(listNotes([], local, {}, false)).toEqual(['idle: m1 could not run some items, because late']);
});

it('an idle host gets its reason and its remedy, also if it had a note about its mount', () => {
  const local = { lateHosts: [['m3', 'no mount; add a flag']], mountNotes: new Map([['m3', 'a long note']]) } as const;
  const causes = [
    { kind: 'unused', machines: ['m2'], message: 'it was short', hint: 'Wait' },
    { ...lock, machines: ['m3'] },
  ];
  expect(listNotes(causes, local)).toEqual([
    'idle: m2 ran no item, because it was short. Wait. m3 ran no item, because no mount; add a flag',
  ]);
});

describe('the flags for private paths', () => {
  const includes = [read('~/b'), read('~/a'), read('~/b', { isWritten: true })];

  it('are in one line, which replaces the text of the node', () =>
    expect(listNotes([access], { includes })).toEqual([
      expect.stringMatching(
        /^advice: m2 ran no item, because an item reads ~\/b\/f.*\n {2}--include ~\/a --include ~\/b:rw$/,
      ),
    ]));

  it('continue a failed job', () =>
    expect(
      listNotes([], { includes }, { state: 'failed', failure: { code: 'REMOTE_REFUSED', message: '' } })[0],
    ).toMatch(/\n {2}das retry j-1 --include ~\/a --include/));

  it.each([
    ['~/.cache/huggingface/token', /\n {2}HF_TOKEN_PATH=\/dev\/null\n.*\n {2}--include/],
    ['~/.cdsapirc', /a copy without it.*\n {2}--include/],
  ])('begin with a way to keep %s', (place, expected) =>
    expect(listNotes([access], { includes: [read(place, { risk: 'credential' })] }).join()).toMatch(expected),
  );

  it('never hide credentials among other paths', () =>
    expect(
      listNotes([access], { includes: [read('~/.x', { risk: 'hidden' }), read('~/.aws', { risk: 'credential' })] }),
    ).toEqual([
      expect.stringMatching(/these credentials.*\n {2}--include ~\/\.aws$/),
      expect.stringMatching(/any secret.*\n {2}--include ~\/\.x$/),
    ]));
});
