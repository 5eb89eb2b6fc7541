import { type JournalHead, type JournalRecord, formatJournal, parseJournal } from './records.js';
import { type JournalScan, type FoundJournal, findLeftovers, planRecovery } from './recovery.js';

const part = { from: 0, to: 10, tries: 0, attempt: 2, items: 500 };
const start = (item: number) => ({ start: item, text: `file\n${item}` });
const end = (item: number, isFailure?: true) => ({ end: item, isFailure, result: {} });

function find(records: JournalRecord[], more: Partial<FoundJournal> = {}, own?: Partial<JournalHead>): FoundJournal {
  const head = { tries: 0, boot: 'a', ...own };
  return { ...parseJournal(formatJournal([{ head }, ...records])), name: 'old', from: 0, to: 10, ...more };
}

function plan(journals: FoundJournal[], more: Partial<JournalScan> = {}, own: object = {}) {
  const findings = { journals, boot: 'a', isLost: false, ...more };
  const { finished, notes } = planRecovery({ ...part, ...own }, findings);
  return { finished: finished.map(({ end: item }) => item).sort(), notes: notes.map(({ message }) => message) };
}

const interrupted = (item: number) => `item ${item + 1} was interrupted and runs again: file ${item}`;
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

  it('runs a failed item again only in a further try', () => {
    expect(plan([find(killed)], {}, { tries: 1 }).finished).toEqual([0]);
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

describe('the leftovers of an ended job', () => {
  const read = (journals: FoundJournal[], items = 20, isLost = false) =>
    findLeftovers({ journals, boot: 'a', isLost }, items);

  it('count an item as interrupted if a later try has started it after its failure', () =>
    expect(read([find([start(1), end(1, true)]), find([start(1)], {}, { tries: 1 })])).toMatchObject({
      finished: [],
      interrupted: [{ item: 1 }],
    }));

  it('are the results and the interrupted items of all parts and tries', () => {
    const other = find([end(11), start(12)], { name: 'other', from: 10, to: 20, isIntact: false }, { tries: 1 });
    const { finished, ...rest } = read([find(killed), other]);
    expect(finished.toSorted((one, next) => one.end - next.end)).toEqual([end(0), end(1, true), end(11)]);
    expect(rest).toMatchObject({
      interrupted: [{ item: 2, text: 'file\n2' }, { item: 12 }],
      uncertain: [
        {
          journal: 'other',
          items: [
            { from: 10, to: 11 },
            { from: 13, to: 20 },
          ],
        },
      ],
    });
  });

  it('have the success of an item that has also failed, in each order of the journals', () => {
    const journals = [find([end(1, true)]), find([end(1)], {}, { tries: 1 })];
    expect(read(journals).finished).toEqual([end(1)]);
    expect(read(journals.toReversed()).finished).toEqual([end(1)]);
  });

  it('omit the committed items', () => {
    const committed = find([], {}, { committed: [{ from: 0, to: 3 }] });
    expect(read([find(killed), committed])).toEqual({ finished: [], interrupted: [], uncertain: [] });
  });

  it('have no uncertain item if the job has none', () => expect(read([], 0, true).uncertain).toEqual([]));
});
