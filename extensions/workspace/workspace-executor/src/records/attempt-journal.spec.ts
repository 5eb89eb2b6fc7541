import { existsSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Assignment } from '@das/contracts';
import { type JournalRecord, formatJournal, JournalFolder } from '@das/local-workspaces';
import { parseNodeId } from '@das/kernel';
import { createTestFolder } from '@das/testing/folder';
import { RefusedError } from '@das/store-client';
import { AttemptJournal, type JournalContext } from './attempt-journal.js';

const node = parseNodeId('node-1');
const start = (item: number) => ({ start: item, text: 'a' });
const end = (item: number) => ({ end: item, result: { stdout: `${item}` } });
const interrupted = 'item 2 was interrupted and runs again: a';
let folder = new JournalFolder('');
let notes: string[] = [];
let runs = 0;

beforeEach(async () => {
  folder = new JournalFolder(join(createTestFolder(), 'journals'));
  notes = [];
  await folder.create();
});

function createAttempt({ boot = 'a', findNode = (): unknown => node } = {}): AttemptJournal {
  const context = {
    node,
    createId: () => `run${runs++}`,
    store: { askUntilReply: async () => ({ body: { node: findNode() } }) },
    logs: { noteRepeat: async (...[, , message]: string[]) => void notes.push(message!) },
  } as unknown as JournalContext;
  const assignment = { job: 'j-1', from: 0, to: 5, tries: 0, attempt: 1 } as Assignment;
  const place = { folder, boot };
  return new AttemptJournal(context, assignment, async () => place, new AbortController().signal);
}

/** Starts an attempt, and appends records as its worker would. */
async function runAttempt(records: JournalRecord[] = [], options = {}) {
  const journal = createAttempt(options);
  const files = await journal.handOver(Promise.resolve());
  writeFileSync(files.path, readFileSync(files.path, 'latin1').slice(0, -2) + formatJournal(records));
  const finished = files.replay === undefined ? [] : (JSON.parse(readFileSync(files.replay, 'utf8')) as object[]);
  return { journal, ...files, finished };
}
const runKilled = () => runAttempt([start(0), end(0), start(1)]);

async function commit(journal: AttemptJournal, to: number): Promise<void> {
  journal.addCommit({ done: [{ from: 0, to }], failures: [] });
  await journal.close(true);
}

describe('a later attempt', () => {
  it('fences the earlier one, takes its results, and names its running item', async () => {
    const { stopFile } = await runKilled();
    const next = await runAttempt();
    expect(statSync(stopFile).size).toBe(1);
    expect(statSync(next.stopFile).size).toBe(0);
    expect({ finished: next.finished, notes }).toEqual({ finished: [end(0)], notes: [interrupted] });
  });

  it('reads a journal only behind its stop file', async () => {
    const { stopFile } = await runKilled();
    const read = folder.read.bind(folder);
    const sizes: number[] = [];
    folder.read = (name) => (sizes.push(statSync(stopFile).size), read(name));
    await runAttempt();
    expect(sizes).toEqual([1, 1]);
  });

  it('asks whether it is live after it has created its journal and read the others', async () => {
    const { stopFile } = await runKilled();
    let seen: unknown;
    await runAttempt([], {
      findNode: () => ((seen = [readdirSync(folder.path).length, statSync(stopFile).size]), node),
    });
    expect(seen).toEqual([5, 1]);
  });

  it('neither runs nor names an item if it is not live', async () => {
    await runKilled();
    const stale = createAttempt({ findNode: () => undefined });
    await expect(stale.handOver(Promise.resolve())).rejects.toThrow(RefusedError);
    await stale.close(false);
    expect(notes).toEqual([]);
    expect(readdirSync(folder.path).length).toBe(3);
  });

  it.each([
    ['a missing journal', (path: string) => rmSync(path)],
    ['a missing folder', () => rmSync(folder.path, { recursive: true })],
  ])('names all items after %s', async (_, damage) => {
    damage((await runKilled()).path);
    expect({ finished: (await runAttempt()).finished, notes }).toEqual({
      finished: [],
      notes: [expect.stringContaining('items 1-5 may have run')],
    });
  });

  it('trusts the end of a journal after a restart only if its attempt has closed it', async () => {
    const { journal } = await runKilled();
    await runAttempt([], { boot: 'b' });
    expect(notes.splice(0)).toEqual([interrupted, expect.stringContaining('items 3-5 may have run')]);
    await journal.close(false);
    await runAttempt([], { boot: 'b' });
    expect(notes).toEqual([interrupted]);
  });
});

describe('the end of an attempt', () => {
  it.each([true, false])('deletes a journal whose items are committed (reported: %s)', async (isReported) => {
    const { journal, path, stopFile } = await runAttempt([start(0), end(0)]);
    expect([folder.path, path, stopFile].map((file) => statSync(file).mode & 0o77)).toEqual([0, 0, 0]);
    if (isReported) journal.markReported();
    await commit(journal, 1);
    expect(readdirSync(folder.path)).toEqual(['origin']);
  });

  it.each([
    ['the store has refused the commit', false, [{ from: 0, to: 1 }]],
    ['the commit fails the whole part', true, []],
  ])('keeps all records if %s', async (_, isCommitted, done) => {
    const { journal } = await runAttempt([start(0), end(0)]);
    journal.markReported();
    journal.addCommit({ done, failures: [] });
    await journal.close(isCommitted);
    expect((await runAttempt()).finished).toEqual([end(0)]);
  });

  it('keeps only the interrupted item after a stop', async () => {
    await commit((await runKilled()).journal, 1);
    expect({ finished: (await runAttempt()).finished, notes }).toEqual({ finished: [], notes: [interrupted] });
  });

  it('records that the items of an earlier journal are committed', async () => {
    await runKilled();
    const { journal, replay } = await runAttempt();
    journal.markReported();
    await commit(journal, 5);
    expect((await runAttempt()).finished).toEqual([]);
    expect(notes.length).toBe(1);
    expect(existsSync(replay!)).toBe(false);
  });
});
