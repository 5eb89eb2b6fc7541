import { type JournalHead, type JournalRecord, formatJournal, parseJournal } from './records.js';
import { type Findings, type FoundJournal, listBegunItems, planRecovery } from './recovery.js';

const part = { job: 'j-1', from: 0, to: 10, tries: 0, attempt: 2, items: 500 };
const start = (item: number) => ({ start: item, text: `file\n${item}` });
const end = (item: number, isFailure?: true) => ({ end: item, key: 'k', isFailure, result: item });

function find(records: JournalRecord[], more: Partial<FoundJournal> = {}, own?: Partial<JournalHead>): FoundJournal {
  const head = { job: 'j-1', tries: 0, boot: 'a', ...own };
  return { ...parseJournal(formatJournal([{ head }, ...records])), name: 'old', from: 0, to: 10, age: 0, ...more };
}

function plan(journals: FoundJournal[], more: Partial<Findings> = {}, own: object = {}) {
  const findings = { journals, boot: 'a', isLost: false, ...more };
  const { finished, notes } = planRecovery({ ...part, ...own }, findings);
  return {
    finished: finished.map(({ end: item, claim }) => claim ?? item),
    notes: notes.map(({ message }) => message),
  };
}

const interrupted = (item: number, of = '') => `item ${item + 1}${of} was interrupted and runs again: file ${item}`;
const uncertain = (items: string) =>
  `items ${items} may have run before and run again, because their journal is incomplete`;
const killed = [start(0), end(0), start(1), end(1, true), start(2)];

describe('a later attempt', () => {
  it('takes over the finished items, and names the interrupted one', () => {
    expect(plan([find(killed)])).toEqual({ finished: [0, 1], notes: [interrupted(2)] });
  });

  it('ignores the items of other parts', () => {
    const others = [find([], { from: 10, to: 20, isIntact: false }), find(killed)];
    expect(plan(others, {}, { from: 1, to: 2 })).toEqual({ finished: [1], notes: [] });
  });

  it('runs a failed item again only in a further try or another job', () => {
    expect(plan([find(killed)], {}, { tries: 1 }).finished).toEqual([0]);
    expect(plan([find(killed)], {}, { job: 'j-2' }).finished).toEqual([0]);
  });

  it('does not name an item that a further attempt has finished or committed', () => {
    expect(plan([find(killed), find([end(2)])]).notes).toEqual([]);
    expect(plan([find(killed), find([], {}, { committed: [{ from: 1, to: 3 }] })])).toEqual({
      finished: [0],
      notes: [],
    });
  });

  it('uses one topic for each interruption', () => {
    const journals = [find(killed), find([start(2)], { name: 'new' })];
    const { notes } = planRecovery(part, { journals, boot: 'a', isLost: false });
    expect(notes.map(({ topic }) => topic)).toEqual(['old-2', 'new-2']);
  });
});

describe('the items that may have run', () => {
  it('are those without a record in a damaged journal', () => {
    expect(plan([find([end(1), start(4), end(12)], { isIntact: false })])).toEqual({
      finished: [1],
      notes: [interrupted(4), uncertain('1, 3-4, 6-10')],
    });
    expect(plan([find([end(0)], { to: 1, isIntact: false })]).notes).toEqual([]);
  });

  it('are all items of a missing journal', () => {
    expect(plan([find([], parseJournal(''))]).notes).toEqual([uncertain('1-10')]);
  });

  it('are those without a record after a power cut, unless the journal was flushed', () => {
    expect(plan([find(killed)], { boot: 'b' }).notes).toEqual([interrupted(2), uncertain('4-10')]);
    const flushed = find(killed, {}, { boot: undefined });
    expect(plan([flushed], { boot: 'b' }).notes).toEqual([interrupted(2)]);
  });

  it('are all items of the job if the folder was deleted', () => {
    expect(plan([], { isLost: true }).notes).toEqual([uncertain('1-500')]);
    expect(plan([], { isLost: true }, { items: undefined }).notes).toEqual([uncertain('1-10')]);
  });

  it('fit into one note, which omits none', () => {
    const ends = Array.from({ length: 200 }, (_, at) => end(2 * at));
    expect(plan([find(ends, { to: 400, isIntact: false })]).notes[0]).toContain(' 96, 98, 100-400 may');
  });
});

describe('after --resume', () => {
  const of = ' of the earlier job';
  const elsewhere = { job: 'j-2', from: 50, to: 60 };

  it('any part can claim a result, and the notes have the old numbers', () => {
    expect(plan([find(killed, { age: 1, isIntact: false })], {}, elsewhere)).toEqual({
      finished: ['old.0'],
      notes: [interrupted(2, of), uncertain(`4-10${of}`)],
    });
  });

  it('a committed result is not used for a further equal item', () => {
    const later = find([], { age: 1 }, { committed: [{ from: 0, to: 1 }] });
    expect(plan([find(killed, { age: 1 }), later], {}, elsewhere).finished).toEqual([]);
  });

  it('a further job keeps the results, and repeats no note', () => {
    expect(plan([find(killed, { age: 2 })], {}, elsewhere)).toEqual({ finished: ['old.0'], notes: [] });
  });
});

describe('the items that a new job must run in place', () => {
  it('are those of its inherited journals', () => {
    const journals = [find(killed, { from: 20, to: 30 }), find([]), find([start(2)], { age: 1, from: 2, to: 50 })];
    expect(listBegunItems(journals)).toEqual([
      { from: 0, to: 10 },
      { from: 20, to: 30 },
    ]);
  });

  it('are all items if a result has the number of another job', () => {
    expect(listBegunItems([find(killed, { age: 1 })])).toEqual([{ from: 0, to: Number.MAX_SAFE_INTEGER }]);
  });

  it('fit into a submission, which omits none', () => {
    const ranges = listBegunItems(Array.from({ length: 300 }, (_, at) => find([], { from: 2 * at, to: 2 * at + 1 })));
    expect([ranges.length, ranges.at(-1)]).toEqual([256, { from: 510, to: 599 }]);
  });
});
