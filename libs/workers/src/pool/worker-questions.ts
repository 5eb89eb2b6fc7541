import process from 'node:process';
import { type Clock, tryOr } from '@das/kernel';
import { z } from 'zod';
import type { Mailbox } from '../ports/runtime.js';

/** Interval at which the mailbox is checked for a reply (ms). */
const checkMs = 40;
/** The worker looks for a question every 250 ms. These are the numbers of checks after which it counts as silent. */
const checksMax = { items: 20, stack: 40, dump: 15 };
const kinds = { items: 1n, stack: 2n };
const stackChars = 16_000;

const replySchema = z.object({
  /** The running items, oldest first, if several run at once. */
  items: z.array(z.tuple([z.int().min(0), z.number().min(0)])).optional(),
  /** The item to which the stack belongs. */
  item: z.int().min(0).optional(),
  stack: z
    .string()
    .transform((text) => text.slice(0, stackChars))
    .optional(),
  note: z.string().max(1_000).optional(),
});
export type WorkerReply = z.infer<typeof replySchema>;

/** Asks a worker what it is doing. The questions do not use the channel, because a busy worker does not read it. */
export class WorkerQuestions {
  #id = 0;
  #last: Promise<unknown> = Promise.resolve();
  readonly #open = new Map<string, Promise<WorkerReply | undefined>>();
  readonly #startedMs: number;

  constructor(
    private readonly mailbox: Mailbox,
    private readonly clock: Pick<Clock, 'callAfter' | 'monotonic'>,
  ) {
    this.#startedMs = clock.monotonic();
  }

  /** Asks which items run at once, and for how long. Resolves with undefined if the worker does not reply. */
  askItems(): Promise<WorkerReply | undefined> {
    return this.#enqueue('items', async () => {
      const reply = await this.#ask('items');
      // The script can forge the reply. Repeated or very old items would push other jobs out of the list of the cluster.
      const ageMs = this.clock.monotonic() - this.#startedMs;
      return reply?.items && { items: [...new Map(reply.items)].map(([item, ms]) => [item, Math.min(ms, ageMs)]) };
    });
  }

  /**
   * Asks for the stack of an item, or of the oldest one. Resolves with undefined if the worker does not reply.
   * `findStuckPython` is then called. If it returns a process ID, that process is asked by a signal.
   */
  askStack(item: number | undefined, findStuckPython: () => number | undefined): Promise<WorkerReply | undefined> {
    return this.#enqueue(
      `stack ${item}`,
      async () => (await this.#ask('stack', item)) ?? this.#dump(findStuckPython()),
    );
  }

  /** The mailbox holds one question at a time. Equal questions share one reply, so many viewers do not form a queue. */
  #enqueue(key: string, ask: () => Promise<WorkerReply | undefined>): Promise<WorkerReply | undefined> {
    const reply =
      this.#open.get(key) ??
      this.#last
        .then(ask)
        .catch(() => undefined)
        .finally(() => this.#open.delete(key));
    if (!this.#open.has(key)) this.#open.set(key, (this.#last = reply));
    return reply;
  }

  /** A question is [u64 ID][u64 kind][u64 item + 1, or 0 for the oldest]. A reply is a line of JSON that begins with the ID. */
  async #ask(kind: keyof typeof kinds, item = -1): Promise<WorkerReply | undefined> {
    const id = (this.#id += 1);
    this.mailbox.post(new Uint8Array(BigUint64Array.of(BigInt(id), kinds[kind], BigInt(item + 1)).buffer));
    // Only one line is parsed. A script can fill the mailbox with invalid lines, and their errors would block the executor for seconds.
    const start = new RegExp(`\\n\\{"id": ?${id},`);
    const line = await this.#poll(checksMax[kind], (text) => {
      const from = text.search(start);
      const to = from < 0 ? -1 : text.indexOf('\n', from + 1);
      return to < 0 ? undefined : text.slice(from, to);
    });
    return line === undefined ? undefined : parseReply(line);
  }

  async #dump(pid: number | undefined): Promise<WorkerReply | undefined> {
    if (pid === undefined) return undefined;
    process.kill(pid, 'SIGWINCH');
    let previous = '';
    // The dump has no end mark. It is complete when it no longer grows.
    const dump = await this.#poll(checksMax.dump, (text) =>
      text !== '' && text === previous ? text : void (previous = text),
    );
    const stack = formatDump(dump ?? '').slice(0, stackChars);
    return stack === ''
      ? undefined
      : { stack, note: 'Native code holds the interpreter lock, so all threads are shown.' };
  }

  async #poll<T>(checks: number, find: (text: string) => T | undefined): Promise<T | undefined> {
    for (let done = 0; done < checks; done += 1) {
      await new Promise<void>((resolve) => this.clock.callAfter(checkMs, resolve));
      const found = find(this.mailbox.read());
      if (found !== undefined) return found;
    }
    return undefined;
  }
}

function parseReply(line: string): WorkerReply | undefined {
  // The script itself may have written the line.
  return tryOr(() => replySchema.parse(JSON.parse(line)), undefined);
}

/** Converts the output of Python's faulthandler: puts the most recent call last, and removes the worker's own frames. */
function formatDump(dump: string): string {
  const threads = dump.split('\n\n').map((thread) => {
    const frames = thread.split('\n').filter((line) => line.startsWith('  File '));
    const end = frames.findIndex((line) => line.startsWith('  File "<das>/'));
    return frames
      .slice(0, end < 0 ? undefined : end)
      .reverse()
      .join('\n');
  });
  return threads
    .filter((frames) => frames !== '')
    .reverse()
    .join('\n\nAnother thread:\n');
}
