import { type Fault, type Operation, parseSender, parseValid } from '@das/contracts';
import { getErrorMessage } from '@das/kernel';
import { type Tracer, context } from '@opentelemetry/api';
import { decodeBody, encodeJson } from '../codec.js';
import type { BusLog } from '../log.js';
import type { BusHandler, BusMessage, Reply } from '../ports/message-bus.js';
import type { CallContext, TypedReply } from '../ports/service-bus.js';
import { toFault, toProblem } from '../rpc.js';
import { type EntryReply, type ReceivedEntry, decodeEntries } from './batches.js';
import { callContext, type SenderCheck } from './senders.js';
import { compileIfHot, validateReply } from './validate.js';
import { SpanKind, runInSpan, toRemoteContext } from './tracing.js';

/**
 * Maximum number of running requests that a repeated request can join. Above this number, a repeated request runs again, which is safe
 * because handlers are idempotent.
 */
const joinableMax = 4096;

/** If a request arrives again while it is still running, returns the running promise instead of running the request twice. */
export class RunningRequests<T> {
  readonly #running = new Map<string, Promise<T>>();

  constructor(private readonly limit: number = joinableMax) {}

  run(id: string | undefined, act: () => Promise<T>): Promise<T> {
    if (id === undefined) return act();
    const earlier = this.#running.get(id);
    if (earlier !== undefined) return earlier;
    const outcome = act();
    if (this.#running.size >= this.limit) return outcome;
    this.#running.set(id, outcome);
    const remove = (): void => void this.#running.delete(id);
    outcome.then(remove, remove);
    return outcome;
  }
}

export type OperationHandler<Request, Result> = (
  body: Request,
  context: CallContext,
) => Promise<Result | TypedReply<Result>>;

/**
 * Creates the handler of one operation. It validates requests, creates spans, and converts errors to faults. If a request is repeated while
 * the first one is still running, both get the same result.
 */
export function createRequestHandler<Request, Result>(
  operation: Operation<Request, Result>,
  handler: OperationHandler<Request, Result>,
  tracer: Tracer | undefined,
  log: BusLog,
  checkSender?: SenderCheck<Request>,
): BusHandler {
  const running = new RunningRequests<Reply>();
  // Stores the tracing context of this service now. When the handler runs later, the context of a caller in the same process may be active
  // instead.
  const ownContext = context.active();
  const handleEntry = <T>(
    message: BusMessage,
    entry: ReceivedEntry,
    reply: (result: Result | TypedReply<Result>) => T,
  ) =>
    runInSpan(
      tracer,
      operation.name,
      { kind: SpanKind.SERVER },
      toRemoteContext(entry.traceparent, ownContext),
      async () => {
        try {
          const request = parseValid(compileIfHot(operation.request), entry.body, operation.name);
          checkSender?.(request, parseSender(message.subject));
          return reply(await handler(request, callContext(message, entry)));
        } catch (error) {
          throw reportFault(error, operation.name, message, log);
        }
      },
    );
  const handleMessage = async (message: BusMessage): Promise<Reply> => {
    const { body, raw } = decodeBody(message);
    // Some handlers of the public API read the text of their message, so only services may send batches.
    if (!Array.isArray(body) || operation.access.from === 'client') {
      const entry = { body, raw, traceparent: message.envelope.traceparent };
      return handleEntry(message, entry, (result) => replyTo(message, operation, result));
    }
    const replies = decodeEntries(body, raw).map((entry) =>
      handleEntry<EntryReply>(message, entry, (result) => ({
        body: isTypedReply(result) ? result.body : result,
      })).catch((error: unknown) => ({ problem: toProblem(toFault(error)) })),
    );
    return { payload: encodeJson(await Promise.all(replies)) };
  };
  return (message) => running.run(identifyRequest(message), () => handleMessage(message));
}

/** The result contains the sender, so that the ID of a foreign request does not give access to its reply. */
const identifyRequest = ({ subject, envelope: { id } }: BusMessage): string | undefined =>
  id === undefined ? undefined : `${parseSender(subject)} ${id}`;

/**
 * Converts an error of a handler to a fault. An error that is not a Fault is a bug, so it is logged here with its stack. The caller gets
 * only its message.
 */
function reportFault(error: unknown, operation: string, message: BusMessage, log: BusLog): Fault {
  const fault = toFault(error);
  if (fault.code === 'INTERNAL') {
    log.error({ operation, from: message.envelope.from, err: error }, `${operation} failed: ${getErrorMessage(error)}`);
  }
  return fault;
}

function replyTo<Request, Result>(
  message: BusMessage,
  operation: Operation<Request, Result>,
  result: Result | TypedReply<Result>,
): Reply {
  const { body, raw } = isTypedReply(result) ? result : { body: result, raw: undefined };
  // A request without an ID in its envelope comes from a NATS client that is not a service of this product. Such a client does not validate
  // replies, so the reply is validated here.
  return message.envelope.id === undefined
    ? createPlainReply(validateReply(operation.reply, body, operation.name), raw)
    : { payload: encodeJson(body), raw };
}

/** Maximum length of a header value (characters). Longer fields are omitted. */
const headerValueMax = 1024;

/**
 * Creates the reply to a NATS client that is not a service of this product. Without raw bytes, the payload is plain JSON. With raw bytes,
 * the payload contains only these bytes, and the headers contain the fields of the body.
 */
function createPlainReply(body: unknown, raw: Uint8Array | undefined): Reply {
  if (raw === undefined) return { payload: encodeJson(body) };
  const headers: Record<string, string> = {};
  for (const [field, value] of Object.entries(body ?? {})) {
    const text = typeof value === 'string' ? value : JSON.stringify(value);
    if (text !== undefined && text.length <= headerValueMax) headers[`das-${field.toLowerCase()}`] = text;
  }
  return { payload: raw, headers };
}

/** Whether the result of a handler contains raw bytes. */
function isTypedReply<Body>(value: Body | TypedReply<Body>): value is TypedReply<Body> {
  return (
    typeof value === 'object' && value !== null && 'body' in value && 'raw' in value && value.raw instanceof Uint8Array
  );
}
