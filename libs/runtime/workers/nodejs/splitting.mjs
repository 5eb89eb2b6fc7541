/**
 * Runs `split` and sends its items in numbered blocks. If an earlier attempt has already stored blocks, `split` must first yield the same
 * items again. The worker compares these items with the stored blocks, and sends only the later ones.
 */
import { createHash } from 'node:crypto';
import { Closed, messages } from './channel.mjs';
import { encodeExact } from './exact.mjs';
import { kindOf } from './keys.mjs';

const blockBytes = 256 * 1024;
const blockItemsMax = 65_536;
const itemBytesMax = 1024 * 1024 - 1024;
/** Maximum time that an item waits for its block to become full (ms). After that, the incomplete block is sent. */
const flushMs = 150;
/** Maximum number of blocks that were sent and are not yet confirmed by the store. */
const unconfirmedMax = 16;
const lineEnd = Buffer.from('\n');

/** `split` has yielded items that differ from the stored items of an earlier attempt. */
export class Differs extends Error {}

/**
 * Divides the items into blocks. If an earlier attempt has stored a block with the same number, the new block gets the same number of
 * items, so that the digests of both blocks can be compared. All later blocks end when they are large enough, or after {@link flushMs}.
 */
class Blocks {
  #no = 0;
  #first = 0;
  #lines = [];
  #size = 0;
  /** Number of blocks that were sent and are not yet confirmed. */
  #unconfirmed = 0;
  #flushedAt = performance.now();

  constructor(channel, stored) {
    this.channel = channel;
    this.stored = stored;
  }

  get items() {
    return this.#first + this.#lines.length;
  }

  async add(line) {
    if (line.length > itemBytesMax)
      throw new RangeError(`item ${this.items + 1} has ${line.length} bytes; the limit is ${itemBytesMax}`);
    const known = this.stored[this.#no];
    if (known !== undefined) {
      this.#lines.push(line);
      if (this.#lines.length === known.to - known.from) this.#compare(known);
      return;
    }
    if (this.#unconfirmed >= unconfirmedMax || this.#size + line.length >= blockBytes) await this.#sendNext();
    this.#lines.push(line);
    this.#size += line.length + 1;
    if (this.#lines.length >= blockItemsMax || performance.now() - this.#flushedAt >= flushMs) await this.#sendNext();
  }

  /**
   * Sends the items of an incomplete block while the script waits for its next item. Does not wait for confirmations of the store, because
   * only {@link add} may read from the channel.
   */
  flush() {
    if (this.#no >= this.stored.length && this.#unconfirmed < unconfirmedMax) this.#send();
  }

  #take() {
    const raw = Buffer.concat(this.#lines.flatMap((line) => [line, lineEnd]));
    const to = this.items;
    const digest = createHash('sha256').update(raw).digest('hex');
    const head = { no: this.#no, from: this.#first, to, digest };
    this.#no += 1;
    this.#first = to;
    this.#lines = [];
    this.#size = 0;
    this.#flushedAt = performance.now();
    return { head, raw };
  }

  #compare({ digest }) {
    const { head } = this.#take();
    if (head.digest !== digest)
      throw new Differs(`items ${head.from + 1} to ${head.to} differ from those that an earlier attempt yielded`);
  }

  #send() {
    if (this.#lines.length === 0) return;
    const { head, raw } = this.#take();
    this.channel.sendRaw(messages.block, head, raw);
    this.#unconfirmed += 1;
  }

  /**
   * Waits until the store has confirmed all earlier blocks, and then sends the next block. So the script cannot yield items faster than the
   * store saves them.
   */
  async #sendNext() {
    await this.#awaitStored();
    this.#send();
  }

  async #awaitStored() {
    while (this.#unconfirmed > 0) {
      const { kind } = await this.channel.read();
      if (kind !== messages.blockStored) throw new Closed();
      this.#unconfirmed -= 1;
    }
  }

  async finish() {
    if (this.#no < this.stored.length)
      throw new Differs(`only ${this.items} items were yielded; an earlier attempt yielded more`);
    this.#send();
    await this.#awaitStored();
  }
}

/** Runs `split` until it has yielded all items, or `itemsMax` of them. Returns their number. */
export async function split(channel, script, state, itemsMax) {
  const blocks = new Blocks(channel, await storedBlocks(channel));
  const items = await script.caller('split')();
  checkItems(items);
  const flushing = setInterval(() => blocks.flush(), flushMs);
  try {
    for await (const item of script.each(items)) {
      state.advance();
      await blocks.add(Buffer.from(encodeExact(item, Infinity)));
      if (blocks.items === itemsMax) break;
    }
  } finally {
    clearInterval(flushing);
  }
  await blocks.finish();
  return blocks.items;
}

/** @throws TypeError for a value that is not a sequence of items. */
function checkItems(items) {
  const iterates = typeof items === 'object' && (items?.[Symbol.iterator] ?? items?.[Symbol.asyncIterator]);
  if (iterates && !ArrayBuffer.isView(items)) return;
  const instead = typeof items === 'string' ? ": return text.split('\\n') for its lines, or [text] for one item" : '';
  throw new TypeError(`split must yield or return a list of items, but it returned a ${kindOf(items)}${instead}`);
}

async function storedBlocks(channel) {
  const heads = [];
  for (;;) {
    const { kind, payload } = await channel.read();
    if (kind === messages.inputEnded) return heads;
    heads.push(...JSON.parse(payload));
  }
}
