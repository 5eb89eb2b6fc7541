import * as fc from 'fast-check';
import {
  type SpoolEffect,
  type SpoolEvent,
  type SpoolState,
  type SpoolTarget,
  retryPauseMs,
  concurrentSendsMax,
  diskPauseMs,
  isSpooled,
  createSpool,
  stepSpool,
  findSpoolTrouble,
  countSpooledBytes,
  countSpooledFiles,
} from './spool.js';

const bounds = { bytesMax: 100, filesMax: 10 };
type Timed = SpoolEvent & { readonly at?: number };
const offer = (key: string, bytes = 10): SpoolEvent => ({ kind: 'offered', key, bytes, target: 'store' });
const createFoundEvent = (key: string, target: SpoolTarget = 'store'): SpoolEvent => ({
  kind: 'found',
  key,
  bytes: 10,
  target,
});
const noReply = (key: string, target: SpoolTarget = 'store'): SpoolEvent => ({ kind: 'noReply', key, target });
const about = (kind: 'written' | 'committed', key: string): SpoolEvent => ({ kind, key });
const createRefusal = (key: string): SpoolEvent => ({ kind: 'notWritten', key, reason: 'no space left' });
const text = ({ kind, key }: SpoolEffect): string => `${kind} ${key}`;

function run(start: SpoolState, ...events: Timed[]): { state: SpoolState; did: string[]; wakeAt: number | undefined } {
  let state = start;
  let wakeAt: number | undefined;
  const did: string[] = [];
  for (const { at = 0, ...event } of events) {
    const next = stepSpool(state, event, at);
    ({ state, wakeAt } = next);
    did.push(...next.effects.map(text));
  }
  return { state, did, wakeAt };
}

describe('the spool', () => {
  const empty = createSpool(bounds);

  it('writes an offered output, releases its memory, sends the commit, and removes the file after the reply', () => {
    const { state, did } = run(empty, offer('a'), about('written', 'a'), about('committed', 'a'));
    expect(did).toEqual(['write a', 'releaseMemory a', 'send a', 'remove a']);
    expect(state.entries.size).toBe(0);
    expect(countSpooledBytes(state)).toBe(0);
    expect(countSpooledFiles(state)).toBe(0);
  });

  it('writes an output once, even if it is offered again', () => {
    expect(run(empty, offer('a'), offer('a')).did).toEqual(['write a']);
  });

  it('counts an output as stored on disk only after the write', () => {
    const writing = run(empty, offer('a')).state;
    expect(isSpooled(writing, 'a')).toBe(false);
    expect(isSpooled(run(writing, about('written', 'a')).state, 'a')).toBe(true);
    expect(isSpooled(empty, 'a')).toBe(false);
  });

  it('writes one output at a time', () => {
    const { did } = run(empty, offer('a'), offer('b'), about('written', 'a'));
    expect(did).toEqual(['write a', 'releaseMemory a', 'write b', 'send a']);
  });

  it('does not write an output that was committed before its write started', () => {
    const { did } = run(empty, offer('a'), offer('b'), about('committed', 'b'), about('written', 'a'));
    expect(did).toEqual(['write a', 'releaseMemory a', 'send a']);
  });

  it('removes an output that was committed during its write, and does not send it', () => {
    expect(run(empty, offer('a'), about('committed', 'a'), about('committed', 'a'), about('written', 'a')).did).toEqual(
      ['write a', 'remove a'],
    );
    const failed = run(empty, offer('a'), about('committed', 'a'), createRefusal('a'));
    expect({ did: failed.did, entries: failed.state.entries.size }).toEqual({ did: ['write a'], entries: 0 });
  });

  it('keeps outputs in memory that do not fit, and writes them when there is room', () => {
    const full = run(empty, offer('a', 60), about('written', 'a'), offer('b', 60), offer('c', 10));
    expect(full.did).toEqual(['write a', 'releaseMemory a', 'send a', 'write c']);
    expect(findSpoolTrouble(full.state)).toBeUndefined();
    const settled = run(full.state, about('written', 'c'));
    expect(findSpoolTrouble(settled.state)).toBe('full');
    expect(settled.wakeAt).toBeUndefined();
    expect(run(settled.state, about('committed', 'a')).did).toEqual(['remove a', 'write b']);
  });

  it('also limits the number of files', () => {
    const { state } = run(createSpool({ bytesMax: 100, filesMax: 1 }), createFoundEvent('a'), offer('b'));
    expect(findSpoolTrouble(state)).toBe('full');
    expect(countSpooledFiles(state)).toBe(1);
  });

  it('retries failed writes after pauses that double up to a maximum', () => {
    const first = run(empty, offer('a'), createRefusal('a'));
    expect(findSpoolTrouble(first.state)).toEqual({ reason: 'no space left' });
    expect(first.wakeAt).toBe(diskPauseMs.first);
    expect(run(first.state, { kind: 'tick', at: diskPauseMs.first - 1 }).did).toEqual([]);
    let { state } = first;
    let at: number = diskPauseMs.first;
    for (let tries = 0; tries < 8; tries += 1) {
      const again = run(state, { kind: 'tick', at }, { ...createRefusal('a'), at });
      expect(again.did).toEqual(['write a']);
      state = again.state;
      at = again.wakeAt ?? 0;
    }
    expect(state.disk?.pauseMs).toBe(diskPauseMs.longest);
    const back = run(state, { kind: 'tick', at }, { ...about('written', 'a'), at });
    expect({ did: back.did, spoolTrouble: findSpoolTrouble(back.state) }).toEqual({
      did: ['write a', 'releaseMemory a', 'send a'],
      spoolTrouble: undefined,
    });
  });

  it('sends several of the outputs that it found, and the others after the replies', () => {
    const names = ['a', 'b', 'c', 'd', 'e', 'f'];
    const { state, did } = run(empty, ...names.map((name) => createFoundEvent(name)));
    expect(did).toEqual(names.slice(0, concurrentSendsMax).map((name) => `send ${name}`));
    expect(run(state, about('committed', 'b')).did).toEqual(['remove b', 'send e']);
  });

  it('sends one output at a time while the store is unavailable, in rotation, and several after it replied', () => {
    const away = run(empty, createFoundEvent('a'), noReply('a'), createFoundEvent('b'), createFoundEvent('c'));
    expect({ did: away.did, wakeAt: away.wakeAt }).toEqual({ did: ['send a'], wakeAt: retryPauseMs.first });
    const tried = run(away.state, { kind: 'tick', at: 50 }, { ...noReply('a'), at: 60 });
    expect({ did: tried.did, wakeAt: tried.wakeAt }).toEqual({ did: ['send a'], wakeAt: 160 });
    const third = run(tried.state, { kind: 'tick', at: 160 });
    expect(third.did).toEqual(['send b']);
    expect(run(third.state, { ...about('committed', 'b'), at: 170 }).did).toEqual(['remove b', 'send c', 'send a']);
  });

  it('sends outputs without files while the object storage is unavailable, and tests the storage with one output', () => {
    const files = ['a', 'b', 'c'].map((key) => createFoundEvent(key, 'objects'));
    const away = run(empty, ...files, ...['a', 'b', 'c'].map((key) => noReply(key, 'objects')));
    const found = run(away.state, createFoundEvent('d'), about('committed', 'd'));
    expect({ did: found.did, wakeAt: found.wakeAt }).toEqual({
      did: ['send d', 'remove d'],
      wakeAt: 4 * retryPauseMs.first,
    });
    const tested = run(found.state, { kind: 'tick', at: 200 });
    expect(tested.did).toEqual(['send a']);
    // The object storage now has the files of the output `a`, but the store does not reply to the commit.
    const stored = run(tested.state, { ...noReply('a'), at: 210 }, { kind: 'tick', at: 260 });
    expect(stored.did).toEqual(['send b', 'send c', 'send a']);
  });

  it('ignores events of unknown outputs', () => {
    const events = [about('written', 'x'), about('committed', 'x'), noReply('x'), createRefusal('x')];
    expect(run(empty, ...events).did).toEqual([]);
    const waiting = run(createSpool({ ...bounds, bytesMax: 1 }), offer('a')).state;
    expect(run(waiting, noReply('a')).state.entries).toEqual(waiting.entries);
    expect(() => stepSpool(empty, { kind: 'other' } as never, 0)).toThrow('unexpected kind');
  });

  it('stays within its limits and leaves no file, for any order of events', async () => {
    const step = fc.record({ pick: fc.nat(), what: fc.nat({ max: 3 }), bytes: fc.integer({ min: 1, max: 120 }) });
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
        const model = new SpoolModel();
        for (const each of steps) model.happens(each);
        model.quietPhase();
        expect({ files: model.files.size, entries: model.state.entries.size }).toEqual({ files: 0, entries: 0 });
      }),
    );
  });
});

/** A fake disk and a fake store. They perform the effects of the spool when the test tells them to. */
class SpoolModel {
  state = createSpool(bounds);
  readonly files = new Set<string>();
  readonly #sizes = new Map<string, number>();
  readonly #writing: string[] = [];
  readonly #sent: string[] = [];
  #now = 0;
  #names = 0;

  happens({ pick, what, bytes }: { pick: number; what: number; bytes: number }): void {
    this.#now += pick % 700;
    const open = [...this.state.entries.keys()];
    const [key] = open.slice(pick % Math.max(open.length, 1));
    if (what === 0 && open.length < 20) return this.#offer(bytes);
    if (what === 1) return this.#disk(pick % 3 > 0);
    if (what === 2) return this.#store(pick % 3 > 0);
    if (key !== undefined) this.#apply({ kind: 'committed', key });
  }

  quietPhase(): void {
    for (let turns = 0; turns < 200 && this.state.entries.size > 0; turns += 1) {
      this.#now += 20_000;
      this.#apply({ kind: 'tick' });
      this.#disk(true);
      this.#store(true);
      // An output that does not fit on disk is committed from memory.
      const waiting = [...this.state.entries].find(([, { state }]) => state === 'waiting');
      if (waiting !== undefined && this.#writing.length === 0) this.#apply({ kind: 'committed', key: waiting[0] });
    }
  }

  #offer(bytes: number): void {
    const key = `k${(this.#names += 1)}`;
    this.#sizes.set(key, bytes);
    this.#apply({ kind: 'offered', key, bytes, target: bytes % 2 > 0 ? 'store' : 'objects' });
  }
  #disk(takes: boolean): void {
    const key = this.#writing.shift();
    if (key === undefined) return;
    if (takes) this.files.add(key);
    this.#apply(takes ? { kind: 'written', key } : { kind: 'notWritten', key, reason: 'full' });
  }
  #store(answers: boolean): void {
    const key = this.#sent.shift();
    if (key !== undefined)
      this.#apply(answers ? { kind: 'committed', key } : { kind: 'noReply', key, target: 'store' });
  }
  #apply(event: SpoolEvent): void {
    const { state, effects, wakeAt } = stepSpool(this.state, event, this.#now);
    this.state = state;
    for (const { kind, key } of effects) {
      if (kind === 'write') this.#writing.push(key);
      if (kind === 'send') this.#sent.push(key);
      if (kind === 'send' || kind === 'releaseMemory') expect(this.files.has(key)).toBe(true);
      if (kind === 'remove') expect(this.files.delete(key)).toBe(true);
    }
    const stored = [...this.files].reduce((sum, key) => sum + (this.#sizes.get(key) ?? 0), 0);
    expect(stored).toBeLessThanOrEqual(countSpooledBytes(state));
    expect(countSpooledBytes(state)).toBeLessThanOrEqual(bounds.bytesMax);
    expect(countSpooledFiles(state)).toBeLessThanOrEqual(bounds.filesMax);
    expect(this.#writing.length).toBeLessThanOrEqual(1);
    expect(wakeAt ?? Number.POSITIVE_INFINITY).toBeGreaterThan(this.#now);
  }
}
