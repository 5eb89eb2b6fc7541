import { Fault, type Operation, parseReceiver, problemSchema } from '@das/contracts';
import { getErrorMessage } from '@das/kernel';
import { decodeBody } from '../codec.js';
import type { BusMessage } from '../ports/message-bus.js';
import type { TypedReply } from '../ports/service-bus.js';
import { isErrorReply, parseProblem } from '../rpc.js';
import type { InvalidMessageLog } from './invalid-messages.js';
import { validateReply } from './validate.js';

/** The reply to a request, or its fault. */
export type Outcome<Body> =
  | { readonly reply: TypedReply<Body>; readonly fault?: undefined }
  | { readonly fault: Fault };

/** Reads the reply to a request on `subject`. A reply that does not match its contract is logged, and becomes the fault INTERNAL. */
export function readReply<Body>(
  { name, reply: schema }: Operation<unknown, Body>,
  subject: string,
  message: BusMessage,
  invalid: InvalidMessageLog,
): Outcome<Body> {
  try {
    const { body, raw } = decodeReply(message, name);
    if (isErrorReply(message)) return { fault: parseProblem(validateReply(problemSchema, body, name)) };
    return { reply: { body: validateReply(schema, body, name), raw } };
  } catch (error) {
    const sender = parseReceiver(subject) ?? message.envelope.from ?? 'a service that omits the header das-from';
    invalid.report('reply', name, sender, error);
    return { fault: error as Fault };
  }
}

/** The fault of the codec would blame the request. */
function decodeReply(message: BusMessage, name: string): TypedReply<unknown> {
  try {
    return decodeBody(message);
  } catch (error) {
    throw new Fault('INTERNAL', `the reply to ${name} does not match its contract: ${getErrorMessage(error)}`);
  }
}
