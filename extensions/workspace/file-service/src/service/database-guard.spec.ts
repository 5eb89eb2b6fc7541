// @tier ci
// A real SQLite connection uses a database, while a node reads it or returns a change.
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, statSync } from 'node:fs';
import { createInterface } from 'node:readline';
import type { FileChange } from '@das/contracts/file-protocol';
import { ServedHome } from '../testing/served-home.js';
import { Helper } from './helper.js';

/** Runs each line as a statement, and answers with `ok` or the error. */
const program = `
import sqlite3, sys
connection = sqlite3.connect(sys.argv[1], isolation_level=None, timeout=0)
for line in sys.stdin:
    try:
        connection.execute(line).fetchall()
        print('ok', flush=True)
    except sqlite3.Error as error:
        print(error, flush=True)
connection.close()`;

/** A connection to `p/app.db` in another process. */
class Connection {
  readonly #child: ChildProcessWithoutNullStreams = spawn('/usr/bin/python3', ['-c', program, home.at('p/app.db')]);
  readonly #answers = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]();
  readonly #closed = once(this.#child, 'close');

  constructor() {
    connections.push(this);
  }

  /** Returns the answer to the last statement. */
  async run(...statements: string[]): Promise<string> {
    let answer = '';
    for (const statement of statements) {
      this.#child.stdin.write(`${statement}\n`);
      answer = String((await this.#answers.next()).value);
    }
    return answer;
  }

  async close(): Promise<void> {
    this.#child.stdin.end();
    await this.#closed;
  }
}

let home: ServedHome;
let connections: Connection[];
let local: Connection;

beforeEach(async () => {
  home = new ServedHome();
  connections = [];
  await home.open();
  local = new Connection();
  await local.run('create table t (data)');
});
afterEach(async () => {
  jest.restoreAllMocks();
  await Promise.all([home.service.close(), ...connections.map((one) => one.close())]);
});

const header = expect.stringMatching(/^SQLite format 3/);
/** The row exceeds the cache, so SQLite writes its pages into the file before the commit. */
const beginLargeInsert = ['pragma cache_size=1', 'begin', 'insert into t values (zeroblob(200000))'];

describe('a node that reads a database', () => {
  it('gets it while a connection is only open', async () => {
    expect(await home.read('p/app.db')).toEqual(header);
  });

  it.each(['delete', 'memory', 'off'])('gets no uncommitted pages with the journal mode %s', async (mode) => {
    await local.run(`pragma journal_mode=${mode}`, ...beginLargeInsert);
    expect(await home.read('p/app.db')).toBe('refused: shared');

    await local.run('commit');
    expect(await home.read('p/app.db')).toEqual(header);
  });

  it('can use neither its cache nor the file while commits are in the write-ahead log', async () => {
    await local.run('pragma journal_mode=wal');
    const cached = await home.getVersion('p/app.db');
    await local.run('insert into t values (1)');

    expect(await home.getVersion('p/app.db')).not.toBe(cached);
    expect(await home.read('p/app.db')).toBe('refused: shared');
    await local.close();
    expect(await home.read('p/app.db')).toEqual(header);
  });

  it('does not get it while a second commit could leave the same times', async () => {
    const changedMs = Math.floor(statSync(home.at('p/app.db')).ctimeMs);
    jest.spyOn(home.clock, 'now').mockReturnValue(changedMs as ReturnType<typeof home.clock.now>);

    expect(await home.read('p/app.db')).toBe('refused: shared');
  });
});

describe('a returning change of a database', () => {
  /** Writes the first byte again. */
  async function returnChange(): Promise<unknown> {
    const path = home.at('p/app.db');
    const { size: bytes } = statSync(path);
    const changes: FileChange[] = [
      { kind: 'expect', path, seen: await home.getVersion('p/app.db') },
      { kind: 'write', path, bytes, keptBytes: bytes, dataBytes: 1, set: {} },
    ];
    return home.end({ changes, pieces: [{ change: 1, offset: 0, content: readFileSync(path).subarray(0, 1) }] });
  }

  it('keeps out a program that starts between its check and its replay', async () => {
    await local.close();
    const { ask } = Helper.prototype;
    let answer = '';
    jest.spyOn(Helper.prototype, 'ask').mockImplementation(async function (this: Helper, kind, request) {
      if (kind === 'replay') answer = await new Connection().run('insert into t values (1)');
      return ask.call(this, kind, request);
    });

    expect(await returnChange()).toEqual({ answer: 'done' });
    expect(answer).toBe('database is locked');
    expect(await new Connection().run('insert into t values (2)')).toBe('ok');
  });

  it('is refused during a local query', async () => {
    await local.run('begin', 'select * from t');

    expect(await returnChange()).toMatchObject({ refusal: { kind: 'shared', detail: 'open' } });
  });
});
