import { Fault, type Range, limits } from '@das/contracts';
import { type Clock, type JobId, formatBytes } from '@das/kernel';
import { retry } from '@das/store-client';
import type { ScriptObjectReply, ScriptObjectRequest } from '@das/workers';
import { throwObjectFault } from './inspection-error.js';
import type { FileStorage } from './file-writer.js';
import { Upload } from './upload.js';

/** A local copy of an object that a script has opened. `path`: the path of the copy for the script. */
export interface OpenedObject {
  readonly path: string;
  readonly remove: () => Promise<void>;
}

/** The limit for each of the items of an attempt. A step counts as one item. */
interface ObjectAllowance {
  readonly items: Range;
  readonly bytesPerItem: number;
}

/** Reads and stores objects for the script of one attempt. */
export class ScriptObjects {
  readonly #opened = new Map<string, Promise<OpenedObject>>();
  #upload: Upload | undefined;
  /** The size of the current object. Its item is known only when it is complete. */
  #uploadBytes = 0;
  /** The amounts by item. They include refused objects, because their pages stay in the storage for some time. */
  readonly #used = new Map<number, { readonly bytes: number; readonly objects: number }>();
  /** The bytes that the storage has received. */
  #writtenBytes = 0;

  /** `open`: copies an object to the folder of the worker. `stop` is aborted when the worker no longer waits for replies. */
  constructor(
    private readonly job: JobId,
    private readonly storage: FileStorage,
    private readonly open: (sha256: string) => Promise<OpenedObject>,
    private readonly clock: Clock,
    private readonly stop: AbortSignal,
    private readonly allowance: ObjectAllowance,
  ) {
    stop.addEventListener('abort', () => void this.#close());
  }

  /** Receives the next bytes of an object. Resolves when more bytes can be sent. */
  add(bytes: Uint8Array): Promise<void> {
    this.#uploadBytes += bytes.length;
    if (this.#uploadBytes > this.allowance.bytesPerItem) return Promise.resolve();
    this.#writtenBytes += bytes.length;
    if (this.#isFlooded) return Promise.resolve();
    return (this.#upload ??= this.#startUpload()).write(bytes);
  }

  /** Opens an object, or stores the bytes that were added. Resolves with a refusal if the object cannot be opened or stored. */
  async ask(call: ScriptObjectRequest): Promise<ScriptObjectReply> {
    try {
      if (call.op === 'store') return { sha256: await this.#store(call.item) };
      const opened = this.#opened.get(call.sha256) ?? this.#open(call.sha256);
      this.#opened.set(call.sha256, opened);
      return { path: (await opened).path };
    } catch (error) {
      if (call.op === 'open') this.#opened.delete(call.sha256);
      if (!(error instanceof Fault)) throw error;
      return { refusal: 'object', reason: `${error.message} (${error.code})` };
    }
  }

  /**
   * Opens an object. While the object storage is unavailable, retries with pauses. Without these retries, the script would fail and lose
   * its work.
   */
  #open(sha256: string): Promise<OpenedObject> {
    return retry(this.clock, { signal: this.stop }, () => this.open(sha256).catch(throwObjectFault));
  }

  /** An item writes less than twice its limit until its first refusal. Only a script that ignores refusals writes more. */
  get #isFlooded(): boolean {
    const { items, bytesPerItem } = this.allowance;
    return this.#writtenBytes > 2 * (items.to - items.from) * bytesPerItem;
  }

  #store(claimed = 0): Promise<string> {
    const { from, to } = this.allowance.items;
    const item = Math.min(Math.max(claimed, from), to - 1);
    const before = this.#used.get(item) ?? { bytes: 0, objects: 0 };
    const used = { bytes: before.bytes + this.#uploadBytes, objects: before.objects + 1 };
    const upload = this.#upload;
    const excess = this.#findExcess(used.bytes, used.objects);
    this.#used.set(item, used);
    this.#upload = undefined;
    this.#uploadBytes = 0;
    if (excess === undefined) return (upload ?? this.#startUpload()).end().then(({ sha256 }) => sha256);
    upload?.cancel();
    throw new Fault('PAYLOAD_TOO_LARGE', `das.put cannot store more than ${excess}`);
  }

  #startUpload(): Upload {
    return new Upload((bytes) => this.storage.store(bytes, { job: this.job }));
  }

  /** Describes the limit that an item with these amounts exceeds. */
  #findExcess(bytes: number, objects: number): string | undefined {
    const { bytesPerItem } = this.allowance;
    if (bytes > bytesPerItem || this.#isFlooded)
      return `${formatBytes(bytesPerItem)} per item; raise --limit output-size`;
    return objects > limits.filesPerItemMax ? `${limits.filesPerItemMax} objects per item; combine them` : undefined;
  }

  async #close(): Promise<void> {
    this.#upload?.cancel();
    await Promise.allSettled([...this.#opened.values()].map(async (opened) => (await opened).remove()));
  }
}
