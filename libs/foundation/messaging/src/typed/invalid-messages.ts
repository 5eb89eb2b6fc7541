import { Fault } from '@das/contracts';
import { type Clock, getErrorMessage } from '@das/kernel';
import type { BusLog } from '../log.js';

/** Minimum time between two lines about the same message (ms). A faulty service repeats its mistake with every message. */
export const invalidLineEveryMs = 10_000;
/** The sender chooses its header `das-from`, so it can have any length. */
const senderCharsMax = 120;
/** The path of a field can contain a key that the sender has chosen. Long lines would push all others out of the log. */
const detailCharsMax = 500;

/** Logs the messages that do not match their contract. Their receivers often continue without them, so nothing else would show them. */
export class InvalidMessageLog {
  /** The map stays small, because its keys come from the contracts. */
  readonly #lines = new Map<string, { readonly at: number; omitted: number }>();

  constructor(
    private readonly log: BusLog,
    private readonly clock: Pick<Clock, 'monotonic'>,
  ) {}

  /** The text has all facts, because only the text reaches the dashboard. `omitted` counts the messages since the previous line. */
  report(kind: 'reply' | 'announcement', name: string, sender: string, error: unknown): void {
    const at = this.clock.monotonic();
    const last = this.#lines.get(name);
    if (last !== undefined && at < last.at + invalidLineEveryMs) {
      last.omitted += 1;
      return;
    }
    this.#lines.set(name, { at, omitted: 0 });
    const from = sender.slice(0, senderCharsMax);
    const field = error instanceof Fault ? error.details.field?.slice(0, detailCharsMax) : undefined;
    const fields = { [kind]: name, from, field, omitted: last?.omitted ?? 0 };
    this.log.warn(
      fields,
      `dropped an invalid ${kind} from ${from}: ${getErrorMessage(error).slice(0, detailCharsMax)}`,
    );
  }
}
