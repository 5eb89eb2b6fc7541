import { readdir } from 'node:fs/promises';
import type { StoreClient } from '@das/store-client';
import { type Assignment, Fault } from '@das/contracts';
import { type AttemptKey, type AttemptReport, FolderSpool, toAttemptKey } from '@das/executor-core';
import type { Logger } from '@das/platform';
import { FakeClock, flushPromises } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import type { FinishedAttempt, PendingCommit } from './pending-commit.js';
import { createAssignment, node, quiet, quietLog } from '../testing/fixtures.js';
import { Outbox } from './outbox.js';
import { readTriesMax } from './stored-outputs.js';

const assignment = createAssignment();
const held: PendingCommit = {
  assignment,
  request: {
    attempt: { job: assignment.job, generation: 1, part: assignment.part, attempt: 1 },
    node,
    rows: [],
    done: [],
    failures: [],
    unfinished: [],
    busyMs: 1,
  },
  items: 1,
  rows: [],
  raw: [],
};

function createFinished(attempt = 1): FinishedAttempt {
  const one = { ...held, assignment: { ...assignment, attempt } };
  const { signal } = new AbortController();
  return { assignment: one.assignment, read: () => one, staging: Promise.resolve(), signal, release: quiet };
}

/** Adds a commit, and moves it to disk. */
function secure(outbox: Outbox, attempt = 1): Promise<boolean> {
  const finished = createFinished(attempt);
  void outbox.add(finished);
  return outbox.secure(toAttemptKey(finished.assignment));
}

const reply = { body: { outcome: 'committed', children: [], failed: [] } };
const never = (): Promise<never> => new Promise(quiet);
/** Replies only to commits from disk. */
const store = { askUntilReply: never, ask: async () => reply } as unknown as StoreClient;

/** The outputs of these tests have no files. */
const outputFiles = {
  bytes: 0,
  has: () => false,
  open: async () => undefined,
  send: async () => undefined,
  remove: async () => undefined,
};

/** A spool whose reads fail at first. `failing` is the number of reads that will still fail. */
class UnreliableSpool extends FolderSpool {
  failing = 0;
  reads = 0;
  override read(name: string): ReturnType<FolderSpool['read']> {
    this.reads += 1;
    if (this.failing-- > 0)
      return Promise.reject(Object.assign(new Error('EMFILE: too many open files'), { code: 'EMFILE' }));
    return super.read(name);
  }
}

describe('a spool whose disk cannot be read', () => {
  function startSpool() {
    const clock = new FakeClock();
    const folder = createTestFolder();
    const files = new UnreliableSpool(folder);
    const warnings: string[] = [];
    const warningLog: Logger = { ...quietLog, warn: (_, line) => void warnings.push(line) };
    const ended: Array<[kind: string, outcome: AttemptReport['outcome'], reason: string | undefined]> = [];
    const spool = new Outbox({ files, outputFiles, store, clock, log: warningLog }, { bytesMax: 10_000, filesMax: 10 });
    spool.start({
      onHandedOver: quiet,
      onEnded: (_key, _assignment, kind, report) =>
        void ended.push([kind, report.outcome, report.outcome === 'abandoned' ? report.reason : undefined]),
    });
    /** Adds an output to the spool. Waits until the output is committed, or until its attempt is returned after too many failed reads. */
    const offerOutput = async () => {
      await secure(spool);
      while (ended.length === 0) await clock.advanceAsync(500);
      await spool.close();
    };
    return { files, folder, warnings, ended, offered: offerOutput };
  }

  it('keeps the output, logs one warning, and commits the output when it can be read again', async () => {
    const { files, folder, warnings, ended, offered } = startSpool();
    files.failing = 3;
    await offered();
    expect(ended).toEqual([['committed', 'committed', undefined]]);
    expect(warnings).toEqual([expect.stringMatching(/cannot be read: EMFILE.*retried/)]);
    while ((await readdir(folder)).length > 0) await flushPromises();
  });

  it('returns the attempt after a limited number of failed reads', async () => {
    const { files, ended, offered } = startSpool();
    files.failing = Number.POSITIVE_INFINITY;
    await offered();
    expect(ended).toEqual([['returned', 'abandoned', expect.stringContaining('cannot be read: EMFILE')]]);
    expect(files.reads).toBe(readTriesMax);
  });
});

describe('outputs whose files wait for the object storage', () => {
  it('do not delay outputs without files', async () => {
    const clock = new FakeClock();
    const files = new FolderSpool(createTestFolder());
    const last = 9;
    const waiting = {
      ...outputFiles,
      has: (one: AttemptKey) => one !== toAttemptKey({ ...assignment, attempt: last }),
      send: async ({ attempt }: Assignment, signal?: AbortSignal) => {
        if (signal !== undefined) await never();
        if (attempt !== last) throw new Fault('OBJECTS_UNAVAILABLE', 'the storage does not reply');
      },
    };
    const spool = new Outbox(
      { files, outputFiles: waiting, store, clock, log: quietLog },
      { bytesMax: 100_000, filesMax: 10 },
    );
    const ended: number[] = [];
    spool.start({ onHandedOver: quiet, onEnded: (_key, { attempt }) => void ended.push(attempt) });
    for (let attempt = 1; attempt <= last; attempt += 1) await secure(spool, attempt);
    while (ended.length === 0) await flushPromises();
    await spool.close();
    expect(ended).toEqual([last]);
  });
});

it.each(['memory', 'disk'])(
  'reports both reasons if the store also rejects the report of a refusal, from %s',
  async (place) => {
    const reject = async (_: unknown, { fatal }: PendingCommit['request']): Promise<never> => {
      throw new Fault('REQUEST_INVALID', fatal === undefined ? 'first' : 'second');
    };
    const rejecting = { ask: reject, askUntilReply: place === 'memory' ? reject : never } as unknown as StoreClient;
    const files = new FolderSpool(createTestFolder());
    const context = { files, outputFiles, store: rejecting, clock: new FakeClock(), log: quietLog };
    const outbox = new Outbox(context, { bytesMax: 10_000, filesMax: 1 });
    const ended = new Promise((resolve) => outbox.start({ onHandedOver: quiet, onEnded: (...end) => resolve(end[3]) }));
    await (place === 'memory' ? outbox.add(createFinished()) : secure(outbox));
    expect(await ended).toMatchObject({ outcome: 'abandoned', reason: expect.stringMatching(/^second .*: first/) });
    await outbox.close();
  },
);

describe('an orderly stop', () => {
  it('saves all unanswered commits on disk, not only the one that is being written', async () => {
    const clock = new FakeClock();
    const folder = createTestFolder();
    const files = new FolderSpool(folder);
    const away = { askUntilReply: never, ask: never } as unknown as StoreClient;
    const spool = new Outbox(
      { files, outputFiles, store: away, clock, log: quietLog },
      { bytesMax: 10_000, filesMax: 3 },
    );
    spool.start({ onHandedOver: quiet, onEnded: quiet });
    const secured = [1, 2, 3, 4].map((attempt) => secure(spool, attempt));
    // The spool accepts at most three files.
    expect(await Promise.all(secured)).toEqual([true, true, true, false]);
    await spool.close();
    expect(await readdir(folder)).toHaveLength(3);
  });
});
