import { type Announcement, parseSender, parseValid } from '@das/contracts';
import { context } from '@opentelemetry/api';
import { decodeBody } from '../codec.js';
import { SenderSequences } from '../core/sender-sequences.js';
import type { BusLog } from '../log.js';
import type { BusMessage, Envelope } from '../ports/message-bus.js';
import type { CallContext } from '../ports/service-bus.js';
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

/** Creates the handler of one subscription. It drops duplicates and invalid announcements, reports gaps and keeps the order. */
export function createSubscriber<Body>(
  announcement: Announcement<Body>,
  listener: (body: Body, context: CallContext) => void,
  log: BusLog,
  invalid: InvalidMessageLog,
  checkSender?: SenderCheck<Body>,
): (message: BusMessage) => Promise<undefined> {
  const sequences = new SenderSequences();
  const ownContext = context.active();
  return async (message) => {
    const { from: service = '?', epoch, seq } = message.envelope;
    const from = parseSender(message.subject);
    // The headers are not verified. With them alone, a node could make the announcements of another one look like duplicates.
    const check =
      epoch === undefined || seq === undefined ? 'next' : sequences.checkSequence(`${from} ${service}`, epoch, seq);
    if (check === 'duplicate') return undefined;
    let isValid = false;
    try {
      const { body, raw } = decodeBody(message);
      const valid = parseValid(compileIfHot(announcement.body), body, announcement.name);
      checkSender?.(valid, from);
      isValid = true;
      const sender = toLinkedContext(message.envelope.traceparent, ownContext);
      context.with(sender, () => listener(valid, callContext(message, raw, check === 'gap')));
    } catch (error) {
      const { name } = announcement;
      if (isValid) log.warn({ announcement: name, from, err: error }, 'the handler of an announcement failed');
      else invalid.report('announcement', name, from, error);
    }
    return undefined;
  };
}
