import { type EarlierFacts, decideSearch } from './series-jobs.js';

const createFacts = (entry: EarlierFacts['entry'], spec: object = {}, more: object = {}): EarlierFacts => ({
  entry,
  record: {
    state: 'cancelled',
    cut: 2,
    spec: { input: { kind: 'blocks' }, command: { perItem: true }, options: {}, ...spec } as never,
  },
  counts: undefined,
  ...more,
});
const first = { hasSource: false, awaitsResubmitted: false };

it.each([
  ['has neither started nor kept an item', createFacts({}), 'skip'],
  ['has a result', createFacts({}, {}, { counts: { committed: 1, failed: 0 } }), 'read'],
  ['has an interrupted item', createFacts({ interrupted: [{ item: 0, text: 'a' }] }), 'read'],
  ['keeps no journal, and has a part', createFacts({}, { command: undefined }), 'read'],
  ['has begun only remotely', createFacts({ hasBegunRemotely: true }), 'read'],
  ['is open', createFacts({ isOpen: true }), 'read'],
  ['is a live pipe without items', createFacts({ isOpen: true }, { input: { kind: 'blocks', open: {} } }), 'skip'],
])('decides on a job that %s', (_, facts, step) => expect(decideSearch(facts, first)).toBe(step));

it('never passes a deleted job, and refuses if that job would decide first', () => {
  const searches = [first, { hasSource: true, awaitsResubmitted: true }, { hasSource: true, awaitsResubmitted: false }];
  expect(searches.map((search) => decideSearch(undefined, search))).toEqual(['refuse', 'refuse', 'stop']);
});
