import { type Announcement, parseSender, parseValid } from '@das/contracts';
import { context } from '@opentelemetry/api';
import { decodeBody } from '../codec.js';
import { SenderSequences } from '../core/sender-sequences.js';
import type { BusLog } from '../log.js';
import type { BusMessage, Envelope } from '../ports/message-bus.js';
import type { CallContext } from '../ports/service-bus.js';
import {
  type Entry,
  type ReceivedEntry,
  decodeEntries,
  encodeEntries,
  entriesMax,
  entryBytesMax,
  measureEntry,
  waitForSiblings,
} from './batches.js';
import type { InvalidMessageLog } from './invalid-messages.js';
import { callContext, type SenderCheck } from './senders.js';
import { compileIfHot } from './validate.js';
import { toLinkedContext } from './tracing.js';

/**
 * Numbers the announcements of one sender, separately for each subject. The map stays small, because libs/foundation/contracts defines only a few
 * subjects for each node.
 */
export class Numbering {
  readonly #seqs = new Map<string, number>();

  constructor(private readonly epoch: string) {}

  takeNext(subject: string): Pick<Envelope, 'epoch' | 'seq'> & { seq: number } {
    const seq = (this.#seqs.get(subject) ?? 0) + 1;
    this.#seqs.set(subject, seq);
    return { epoch: this.epoch, seq };
  }
}

/** The key in the subject of a batch, whose entries have different keys. */
export const batchKey = 'batch';

/** Sends one message. */
type Send = (key: string | undefined, payload: Uint8Array, traceparent?: string) => void;
type KeyedEntry = Entry & { readonly key: string | undefined };

/** The announcements of one moment that wait to share a message, by subject. */
export class PendingAnnouncements {
  readonly #batches = new Map<string, { readonly send: Send; readonly entries: KeyedEntry[]; bytes: number }>();

  add(subject: string, entry: KeyedEntry, send: Send): void {
    if (this.#batches.size === 0) void waitForSiblings().then(() => this.flush());
    const batch = this.#batches.getOrInsertComputed(subject, () => ({ send, entries: [], bytes: 0 }));
    batch.bytes += measureEntry(entry);
    if (batch.entries.push(entry) === entriesMax || batch.bytes > entryBytesMax) this.flush();
  }

  flush(): void {
    for (const [subject, { entries, send }] of this.#batches) {
      this.#batches.delete(subject);
      if (entries.length > 1) send(batchKey, encodeEntries(entries).payload);
      else for (const { key, json, traceparent } of entries) send(key, Buffer.from(json), traceparent);
    }
  }
}

export type Listener<Body> = (body: Body, context: CallContext) => void;

/** Creates the handler of one subscription. It drops duplicates and invalid announcements, reports gaps and keeps the order. */
export function createSubscriber<Body>(
  announcement: Announcement<Body>,
  listener: Listener<Body>,
  log: BusLog,
  invalid: InvalidMessageLog,
  checkSender?: SenderCheck<Body>,
): (message: BusMessage) => Promise<undefined> {
  const sequences = new SenderSequences();
  const ownContext = context.active();
  const { name } = announcement;
  const deliver = (message: BusMessage, entry: ReceivedEntry, from: string, isGap: boolean): void => {
    let isValid = false;
    try {
      const valid = parseValid(compileIfHot(announcement.body), entry.body, name);
      checkSender?.(valid, from);
      isValid = true;
      context.with(toLinkedContext(entry.traceparent, ownContext), () =>
        listener(valid, callContext(message, entry, isGap)),
      );
    } catch (error) {
      if (isValid) log.warn({ announcement: name, from, err: error }, 'the handler of an announcement failed');
      else invalid.report('announcement', name, from, error);
    }
  };
  return async (message) => {
    const { from: service = '?', epoch, seq, traceparent } = message.envelope;
    const from = parseSender(message.subject);
    // The headers are not verified. With them alone, a node could make the announcements of another one look like duplicates.
    const check =
      epoch === undefined || seq === undefined ? 'next' : sequences.checkSequence(`${from} ${service}`, epoch, seq);
    if (check === 'duplicate') return undefined;
    try {
      const { body, raw } = decodeBody(message);
      const entries = Array.isArray(body) ? decodeEntries(body, raw) : [{ body, raw, traceparent }];
      entries.forEach((entry, at) => deliver(message, entry, from, check === 'gap' && at === 0));
    } catch (error) {
      invalid.report('announcement', name, from, error);
    }
    return undefined;
  };
}
