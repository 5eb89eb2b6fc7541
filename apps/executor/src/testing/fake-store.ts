import { createHash } from 'node:crypto';
import {
  type BlockHead,
  type CommitReply,
  type CommitRequest,
  Fault,
  type Operation,
  type OutputRow,
  type ReplyOf,
  type RequestOf,
  acquireLock,
  appendBlock,
  commitPart,
  currentTerm,
  reportCorruptObject,
  findObjects,
  listBlocks,
  putObjectPage,
  readBlob,
  readItems,
  readObjectPage,
  readOutput,
  releaseLock,
  restartSplit,
  sealObject,
  stageOutput,
  type OpenPart,
  formatPartId,
  appendEvents,
} from '@das/contracts';
import { type TypedReply, type ServiceBus } from '@das/messaging';
import { MemoryEventLog } from '@das/messaging/testing';
import { EventRecorder } from './event-recorder.js';

export interface RecordedCommit extends CommitRequest {
  /** The staged rows, followed by the rows of the commit, each with its bytes as text. */
  readonly output: ReadonlyArray<OutputRow & { readonly text: string }>;
}

const unavailableOperations = {
  output: new Set([stageOutput.name, commitPart.name]),
  objects: new Set([putObjectPage.name]),
} as const satisfies Record<string, ReadonlySet<string>>;

type Handle = <Q, R>(
  operation: Operation<Q, R>,
  act: (body: Q, raw: Uint8Array) => R | TypedReply<R> | Promise<R>,
) => Promise<unknown>;

/** A store with the data of a test. It replies to the requests of an executor, but does not check them. */
export class FakeStore {
  readonly events = new MemoryEventLog();
  readonly commits = new EventRecorder<RecordedCommit>();
  readonly blocks = new EventRecorder<BlockHead & { readonly text: string }>();
  readonly restarts = new EventRecorder<string>();
  /** The names of all requests. */
  readonly calls = new EventRecorder<string>();
  /**
   * If true, the store is unavailable. With `output` or `objects`, it rejects only requests that store output or objects, so attempts can
   * still read their input.
   */
  away: boolean | keyof typeof unavailableOperations = false;
  term = 1;
  outcome: CommitReply['outcome'] = 'committed';
  /** If false, the store ignores the failure in a commit, as if another run of the attempt had already committed. */
  takesFatal = true;
  blockOutcome: 'stored' | 'same' | 'different' | 'staleAttempt' | 'jobEnded' = 'stored';
  stored: BlockHead[] = [];
  /** Faults by operation name. With `once`, only the next request fails. */
  readonly faults = new Map<string, { readonly fault: Fault; readonly once?: boolean }>();
  /** The store waits for this function before it processes a commit. */
  beforeCommit: (request: CommitRequest) => Promise<void> = async () => undefined;
  /** Called after rows were staged. */
  afterStage: () => void = () => undefined;
  beforeTerm: () => Promise<void> = async () => undefined;
  /** The attempts that staged rows, with their run IDs. */
  readonly stages = new EventRecorder<{
    readonly attempt: CommitRequest['attempt'];
    readonly runId: string | undefined;
  }>();
  /** Returns the reply to a lock request. */
  lock: () => ReplyOf<typeof acquireLock> = () => ({ outcome: 'acquired', fence: 7, expiresAt: 1, leftMs: 1 });
  readonly released = new EventRecorder<RequestOf<typeof releaseLock>>();
  readonly #code = new Map<string, Uint8Array[]>();
  readonly #bundles = new Map<string, Uint8Array[]>();
  /** Bundles that were reported as damaged. */
  readonly doubted = new EventRecorder<string>();
  readonly #items = new Map<string, string[]>();
  readonly #outputs = new Map<string, Array<OutputRow & { text: string }>>();
  readonly #staged = new Map<string, Array<OutputRow & { text: string }>>();

  /** Stores a script and returns its digest. */
  code(text: string): string {
    const digest = createHash('sha256').update(text).digest('hex');
    this.#code.set(digest, [Buffer.from(text)]);
    return digest;
  }
  /** Stores or replaces the pages of a bundle. */
  chunks(digest: string, chunks: readonly Uint8Array[]): void {
    this.#bundles.set(digest, [...chunks]);
  }
  /** Returns the content of a stored object. */
  object(sha256: string): string | undefined {
    const pages = this.#bundles.get(sha256);
    return pages && Buffer.concat(pages).toString();
  }
  items(job: string, lines: readonly string[]): void {
    this.#items.set(job, [...lines]);
  }
  output(job: string, row: Omit<OutputRow, 'bytes' | 'seq' | 'to'> & { text: string; seq?: number }): void {
    const rows = this.#outputs.get(job) ?? [];
    rows.push({ seq: 0, to: row.from + 1, bytes: Buffer.byteLength(row.text), ...row });
    this.#outputs.set(job, rows);
  }

  async open(bus: ServiceBus): Promise<void> {
    await bus.handle(appendEvents, async ({ events }) => {
      for (const { event, key } of events) await this.events.append(event, key);
      return {};
    });
    const handle: Handle = (operation, act) =>
      bus.handle(operation, async (body, { raw }) => {
        this.calls.add(operation.name);
        if (this.away === true || (this.away !== false && unavailableOperations[this.away].has(operation.name)))
          throw new Fault('STORE_UNAVAILABLE', 'the database is unavailable');
        const refusal = this.faults.get(operation.name);
        if (refusal?.once === true) this.faults.delete(operation.name);
        if (refusal !== undefined) throw refusal.fault;
        return act(body, raw);
      });
    await handle(readBlob, ({ digest, chunk }) => {
      const chunks = this.#code.get(digest) ?? [];
      const raw = chunks[chunk];
      return { body: { found: raw !== undefined, chunks: chunks.length }, raw: raw ?? new Uint8Array() };
    });
    await this.#openObjects(handle);
    await handle(readItems, ({ job, from, to }) => {
      // Return small pages, so that the items of a part need several pages.
      const lines = (this.#items.get(job) ?? []).slice(from, Math.min(to, from + 1_000));
      return { body: { from, to: from + lines.length }, raw: Buffer.from(lines.map((line) => `${line}\n`).join('')) };
    });
    await handle(readOutput, (ask) => {
      const rows = (this.#outputs.get(ask.job) ?? []).filter(
        (row) =>
          row.kind === ask.kind && row.bucket === ask.bucket && (ask.after === undefined || row.from > ask.after.from),
      );
      const page = rows.slice(0, 1).map(({ text: _, ...row }) => ({ ...row, failed: false }));
      const body = { rows: page, more: rows.length > 1, state: 'gathering' as const, generation: 1 };
      return { body, raw: Buffer.from(rows[0]?.text ?? '') };
    });
    await handle(listBlocks, () => ({ blocks: this.stored.map((head) => ({ ...head, bytes: 1 })), more: false }));
    await handle(appendBlock, ({ block }, raw) => {
      this.blocks.add({ ...block, text: Buffer.from(raw).toString() });
      return { outcome: this.blockOutcome };
    });
    await handle(restartSplit, ({ reason }) => {
      this.restarts.add(reason);
      return { outcome: 'restarted' as const, generation: 2 };
    });
    await handle(stageOutput, ({ attempt, runId, rows }, raw) => {
      const key = JSON.stringify([attempt, runId]);
      this.stages.add({ attempt, runId });
      // An executor repeats a request whose reply is late. The store keeps such a row once.
      const all = [...(this.#staged.get(key) ?? []), ...splitRows(rows, raw)];
      const byPlace = new Map(all.map((row) => [[row.kind, row.bucket, row.from, row.seq].join(), row]));
      this.#staged.set(key, [...byPlace.values()]);
      this.afterStage();
      return { outcome: 'staged' as const };
    });
    await handle(commitPart, async (request, raw) => {
      await this.beforeCommit(request);
      const staged = this.#staged.get(JSON.stringify([request.attempt, request.runId])) ?? [];
      this.commits.add({ ...request, output: [...staged, ...splitRows(request.rows, raw)] });
      const failed = request.fatal === undefined || !this.takesFatal ? [] : [request.fatal];
      return { outcome: this.outcome, children: this.outcome === 'committed' ? listKept(request) : [], failed };
    });
    await handle(acquireLock, () => this.lock());
    await handle(releaseLock, (request) => {
      this.released.add(request);
      return { outcome: 'released' as const };
    });
    await handle(currentTerm, async () => {
      const { term } = this;
      await this.beforeTerm();
      return { term, renewedAgoMs: 0 };
    });
  }

  async #openObjects(handle: Handle): Promise<void> {
    await handle(findObjects, ({ objects }) => ({
      objects: objects.flatMap((sha256) => {
        const pages = this.#bundles.get(sha256);
        const bytes = pages?.reduce((sum, page) => sum + page.length, 0);
        return bytes === undefined ? [] : [{ sha256, key: toKey(sha256), bytes, files: 1 }];
      }),
    }));
    await handle(readObjectPage, ({ key, page }) => {
      const raw = this.#bundles.get(toDigest(key))?.[page];
      return { body: { found: raw !== undefined }, raw: raw ?? new Uint8Array() };
    });
    await handle(putObjectPage, ({ key, page }, raw) => {
      const pages = this.#bundles.get(key) ?? [];
      pages[page] = raw.slice();
      this.#bundles.set(key, pages);
      return {};
    });
    await handle(sealObject, ({ key, sha256 }) => {
      this.#bundles.set(sha256, this.#bundles.get(key) ?? []);
      return { outcome: 'sealed' as const };
    });
    await handle(reportCorruptObject, ({ key }) => {
      this.doubted.add(toDigest(key));
      return {};
    });
  }
}

/** The key of a stored object is a shorter spelling of its digest. */
const toKey = (digest: string): string => Buffer.from(digest, 'hex').toString('base64url');
const toDigest = (key: string): string => Buffer.from(key, 'base64url').toString('hex');

function splitRows(rows: readonly OutputRow[], raw: Uint8Array): Array<OutputRow & { text: string }> {
  let at = 0;
  return rows.map((row) => ({ ...row, text: Buffer.from(raw.subarray(at, (at += row.bytes))).toString() }));
}

function listKept({ kept, node }: CommitRequest): OpenPart[] {
  if (kept === undefined) return [];
  const attempts = { state: 'assigned' as const, lastAttempt: 1, live: [{ attempt: 1, node }] };
  return [{ part: formatPartId('map', kept.from, kept.to, 0), kind: 'map', ...kept, tries: 0, ...attempts }];
}
