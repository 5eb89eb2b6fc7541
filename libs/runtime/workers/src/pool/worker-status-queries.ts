import type { Clock } from '@das/kernel';
import { z } from 'zod';
import type { Mailbox } from '../ports/runtime.js';

/** Interval at which the mailbox is checked for a reply (ms). */
const checkMs = 40;
/** The worker looks for a question every 250 ms. After this number of checks, it counts as silent. */
const checksMax = 20;

const replySchema = z.object({ items: z.array(z.tuple([z.int().min(0), z.number().min(0)])) });

/** The number and the age (ms) of each item that runs, oldest first. */
type RunningItems = readonly (readonly [item: number, ms: number])[];

/** Asks a worker what it is doing. The questions do not use the channel, because a busy worker does not read it. */
export class WorkerStatusQueries {
  #id = 0;
  #open: Promise<RunningItems | undefined> | undefined;
  readonly #startedMs: number;

  constructor(
    private readonly mailbox: Mailbox,
    private readonly clock: Pick<Clock, 'callAfter' | 'monotonic'>,
  ) {
    this.#startedMs = clock.monotonic();
  }

  /**
   * Asks which items run at once. Resolves with undefined if the worker does not reply. The mailbox holds one question at a time, so
   * simultaneous callers share one reply.
   */
  askItems(): Promise<RunningItems | undefined> {
    return (this.#open ??= this.#ask()
      .catch(() => undefined)
      .finally(() => (this.#open = undefined)));
  }

  /** A question is [u64 ID]. A reply is a line of JSON that begins with the ID. @throws if the script has forged an invalid reply. */
  async #ask(): Promise<RunningItems | undefined> {
    const id = (this.#id += 1);
    this.mailbox.post(new Uint8Array(BigUint64Array.of(BigInt(id)).buffer));
    const line = await this.#waitForReply(id);
    if (line === undefined) return undefined;
    const { items } = replySchema.parse(JSON.parse(line));
    // Repeated or very old items in a forged reply would push other jobs out of the list of the cluster.
    const ageMs = this.clock.monotonic() - this.#startedMs;
    return [...new Map(items)].map(([item, ms]) => [item, Math.min(ms, ageMs)]);
  }

  /** Returns only one line. A script can fill the mailbox with invalid lines, and their errors would block the executor for seconds. */
  async #waitForReply(id: number): Promise<string | undefined> {
    const start = new RegExp(`\\n\\{"id": ?${id},`);
    for (let checks = 0; checks < checksMax; checks += 1) {
      await new Promise<void>((resolve) => this.clock.callAfter(checkMs, resolve));
      const text = this.mailbox.read();
      const from = text.search(start);
      const to = from < 0 ? -1 : text.indexOf('\n', from + 1);
      if (to >= 0) return text.slice(from, to);
    }
    return undefined;
  }
}
