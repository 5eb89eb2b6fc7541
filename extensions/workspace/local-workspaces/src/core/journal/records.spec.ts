import * as fc from 'fast-check';
import { type JournalRecord, formatJournal, listRemainingRecords, parseJournal } from './records.js';

const head = { tries: 0, boot: 'a' };
const start = (item: number) => ({ start: item, text: `é${item}` });
const end = (item: number, isFailure?: true) => ({ end: item, isFailure, result: { stdout: `${item}` } });
const records: JournalRecord[] = [{ head }, start(0), end(0), start(1), end(1, true), start(2), start(3)];
const text = formatJournal([...records, { unstarted: 3 }]);

describe('a journal', () => {
  it('has ASCII lines with the checksum of zlib', () => {
    expect(formatJournal([start(1)])).toBe('97ebb234 {"start":1,"text":"\\u00e91"}\n.\n');
  });

  it('tells ended, started and fenced items apart', () => {
    const journal = parseJournal(text);
    expect(journal).toMatchObject({ head, isIntact: true, started: new Map([[2, 'é2']]) });
    expect([...journal.ended.values()]).toEqual([end(0), end(1, true)]);
  });

  it('is not intact after any truncation, also between two records', () => {
    for (let length = 0; length < text.length; length++)
      expect(parseJournal(text.slice(0, length)).isIntact).toBe(false);
  });

  it('is not intact after any changed byte, and invents no result', () =>
    fc.assert(
      fc.property(fc.nat(text.length - 1), fc.integer({ min: 1, max: 255 }), (at, flip) => {
        const changed = text.slice(0, at) + String.fromCharCode(text.charCodeAt(at) ^ flip) + text.slice(at + 1);
        const { isIntact, ended } = parseJournal(changed);
        expect(isIntact).toBe(false);
        for (const record of ended.values()) expect(records).toContainEqual(record);
      }),
    ));

  it('is not intact without its head, or with an unknown record', () => {
    expect(parseJournal(formatJournal([start(0)])).isIntact).toBe(false);
    expect(parseJournal(formatJournal([{ head }, { other: 1 } as never])).isIntact).toBe(false);
  });
});

describe('the records that remain after an attempt', () => {
  it('are those of the items that the store has not accepted', () => {
    const done = [{ from: 0, to: 1 }];
    expect(listRemainingRecords(parseJournal(text), { done, failed: [1] })).toEqual([
      { head: { tries: 0, committed: done } },
      start(2),
    ]);
  });

  it('include the success and the start of items that have failed in the commit', () => {
    const remaining = listRemainingRecords(parseJournal(text), { done: [], failed: [0, 2] });
    expect(remaining?.slice(1)).toEqual([start(2), end(0), end(1, true)]);
  });

  it('omit the start of an item with a result', () => {
    expect(listRemainingRecords(parseJournal(text), { done: [{ from: 0, to: 3 }], failed: [] })).toHaveLength(1);
  });

  it('are unknown for a damaged journal', () => {
    expect(listRemainingRecords(parseJournal(text.slice(0, -1)), { done: [], failed: [] })).toBeUndefined();
  });
});
