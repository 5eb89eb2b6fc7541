import type { JobId } from '@das/kernel';
import type { StoredResults } from '../job-signals.service.js';
import {
  createFirstPosition,
  formatCommitCursor,
  parseCommitCursor,
  takeAnnounced,
  takeStoredPage,
  toLastRow,
} from './commit-position.js';

const toRow = (from: number, text: string, seq = 0) =>
  ({ kind: 'map', bucket: 0, from, to: from + 1, seq, bytes: text.length, failed: false, commit: 4 }) as const;
const announce = (commit: number): StoredResults => ({
  job: 'j-1' as JobId,
  generation: 1,
  commit,
  firstItem: commit,
  output: { rows: [toRow(commit, '0\n')], lines: '0\n' },
});
const toText = (page?: { readonly bytes: Uint8Array }) => page && Buffer.from(page.bytes).toString();

describe('announced results', () => {
  const position = { generation: 1, commit: 2 };

  it('are delivered once and in the order of their commits', () => {
    const page = takeAnnounced(position, [4, 2, 3, 3].map(announce));
    expect(toText(page)).toBe('{"item":3,"value":0}\n{"item":4,"value":0}\n');
    expect(page?.position).toEqual({ generation: 1, commit: 4 });
  });

  it.each([
    ['a commit is missing', position, announce(4)],
    ['the results are not included', position, { ...announce(3), output: undefined }],
    ['the job has restarted', position, { ...announce(3), generation: 2 }],
    ['an earlier commit is not read completely', createFirstPosition(1), announce(1)],
  ])('require a read if %s', (_, before, commit) => expect(takeAnnounced(before, [commit])).toBeUndefined());
});

it('a cursor continues within a commit and within a line', () => {
  const first = takeStoredPage(createFirstPosition(1), { rows: [toRow(7, '"a')], more: true }, Buffer.from('"a'));
  const position = parseCommitCursor(formatCommitCursor(first.position));
  expect(toLastRow(position)).toEqual({ commit: 4, from: 7, seq: 0 });
  const second = takeStoredPage(position, { rows: [toRow(7, 'b"\n', 1)], more: false }, Buffer.from('b"\n'));
  expect(`${toText(first)}${toText(second)}`).toBe('{"item":7,"value":"ab"}\n');
  expect(toLastRow(parseCommitCursor(formatCommitCursor(second.position)))).toEqual({ commit: 5, from: -1, seq: 0 });
  expect(() => parseCommitCursor('1.2.3')).toThrow('the cursor is not valid');
});
