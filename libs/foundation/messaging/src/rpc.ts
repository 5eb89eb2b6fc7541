import { Fault, type Problem, errorCodes, isErrorCode, problemSchema } from '@das/contracts';
import { DasError, getErrorMessage } from '@das/kernel';
import { encodeJson } from './codec.js';
import type { BusMessage, Reply } from './ports/message-bus.js';

/** Header of an error reply. It contains the code of the fault. The payload is a problem document, which any NATS client can read. */
const errorHeader = 'das-error';

/**
 * Converts any thrown value to a Fault. A Fault is returned unchanged. Another error of this product keeps its code if the code is in
 * `errorCodes`. All other values become INTERNAL, without their stack.
 */
export function toFault(thrown: unknown): Fault {
  if (thrown instanceof Fault) return thrown;
  if (thrown instanceof DasError && isErrorCode(thrown.code)) {
    return new Fault(thrown.code, thrown.message, { hint: thrown.hint, cause: thrown });
  }
  return new Fault('INTERNAL', `unexpected failure: ${getErrorMessage(thrown)}`, { cause: thrown });
}

/** Converts a fault to a problem document (RFC 9457) for REST and for other NATS clients. */
export function toProblem(fault: Fault): Problem {
  const { field, expected, line, text, annotations } = fault.details;
  return {
    type: `urn:das-node:error:${fault.code}`,
    title: errorCodes[fault.code].title,
    status: fault.status,
    detail: fault.message,
    code: fault.code,
    field,
    expected,
    hint: fault.hint,
    line,
    text,
    annotations,
  };
}

/** Converts a problem document to a fault with the same code, message and details. */
export function parseProblem(problem: unknown): Fault {
  const read = problemSchema.safeParse(problem);
  if (!read.success) return new Fault('INTERNAL', 'the error reply is not a problem document');
  const { code, detail, field, expected, hint, line, text, annotations } = read.data;
  return new Fault(isErrorCode(code) ? code : 'INTERNAL', detail, { field, expected, hint, line, text, annotations });
}

/** Creates the reply that a bus adapter sends if a handler rejects. */
export function createErrorReply(thrown: unknown): Reply {
  const fault = toFault(thrown);
  return { payload: encodeJson(toProblem(fault)), headers: { [errorHeader]: fault.code } };
}

/** Returns whether the payload of a reply is a problem document. */
export const isErrorReply = ({ headers }: BusMessage): boolean => headers?.[errorHeader] !== undefined;
