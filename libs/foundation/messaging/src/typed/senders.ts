import { Fault, parseSender, type MessageAccess } from '@das/contracts';
import type { BusLog } from '../log.js';
import type { BusMessage } from '../ports/message-bus.js';
import type { CallContext } from '../ports/service-bus.js';
import type { ReceivedEntry } from './batches.js';

/** Checks the body of a received message against its sender. @throws Fault BUS_FORBIDDEN. */
export type SenderCheck<Body> = (body: Body, sender: string) => void;

/** Creates the check that a sender speaks only for itself. A refusal is also a line in the audit log. */
export function createSenderCheck<Body>(
  { name, access }: { readonly name: string; readonly access: MessageAccess<Body> },
  log: BusLog,
): SenderCheck<Body> {
  return (body, sender) => {
    const other = access.listClaims(body).find(({ node }) => node !== undefined && node !== sender)?.node;
    if (other === undefined) return;
    const message = `${sender} sent ${name} in the name of ${other}`;
    log.warn({ audit: true, address: sender, action: name, object: other, outcome: 'refused' }, message);
    throw new Fault('BUS_FORBIDDEN', message, { hint: 'DAS_NODE must be the name in the credential of the node' });
  };
}

/** Returns the information about a message for its handler, without the body. */
export function callContext(message: BusMessage, { raw, traceparent }: ReceivedEntry, gap = false): CallContext {
  const { id } = message.envelope;
  const json = message.payload.subarray(0, message.bodyBytes);
  return { from: parseSender(message.subject), raw, json, traceparent, id: id ?? '', ...(gap ? { gap } : {}) };
}
