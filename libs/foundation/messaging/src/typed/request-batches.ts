import { Fault, type Operation, problemSchema } from '@das/contracts';
import { type Clock, shareBatches } from '@das/kernel';
import { z } from 'zod';
import type { BusMessage } from '../ports/message-bus.js';
import type { CallOptions, TypedReply } from '../ports/service-bus.js';
import { parseProblem } from '../rpc.js';
import { type Entry, encodeEntries, entriesMax, entryBytesMax, measureEntry, waitForSiblings } from './batches.js';
import { validateReply } from './validate.js';

type AnyOperation = Operation<unknown, unknown>;
/** Sends one message with all its tries. */
type Send = (
  operation: AnyOperation,
  data: Pick<BusMessage, 'payload' | 'raw'>,
  options: CallOptions,
  traceparent?: string,
) => Promise<TypedReply<unknown>>;

interface Request extends Entry {
  readonly operation: AnyOperation;
  readonly options: CallOptions & { readonly timeoutMs: number };
}

const repliesSchema = z.array(z.object({ body: z.unknown().optional(), problem: problemSchema.optional() }));
const noBytes = new Uint8Array();

/** Sends the requests of one moment that have the same operation and receiver in one message. No batch waits for an earlier one. */
export class RequestBatches {
  readonly request = shareBatches<Request, TypedReply<unknown>>(async (all) => this.#sendAll(all), {
    pause: waitForSiblings,
    tasksMax: entriesMax,
    size: { max: entryBytesMax, of: measureEntry },
  });

  constructor(
    private readonly clock: Clock,
    private readonly send: Send,
  ) {}

  #sendAll(all: readonly Request[]): Promise<TypedReply<unknown>>[] {
    const replies = new Map<Request, Promise<TypedReply<unknown>>>();
    const groups = Map.groupBy(all, ({ operation, options }) => `${operation.name} ${options.node}`);
    for (const group of groups.values()) this.#sendGroup(group).forEach((reply, at) => replies.set(group[at]!, reply));
    return all.map((request) => replies.get(request)!);
  }

  /** A request goes alone if the batch is refused, or if its own fault may pass. It then gets the usual tries in its remaining time. */
  #sendGroup(group: readonly Request[]): Promise<TypedReply<unknown>>[] {
    const { operation, options } = group[0]!;
    if (group.length === 1) return [this.#sendAlone(group[0]!, 0)];
    const sentAt = this.clock.monotonic();
    const replies = this.send({ ...operation, reply: repliesSchema }, encodeEntries(group), options).then(
      ({ body }) => body as z.infer<typeof repliesSchema>,
      (thrown: unknown) => {
        if (thrown instanceof Fault && ['REQUEST_INVALID', 'PAYLOAD_TOO_LARGE'].includes(thrown.code)) return [];
        throw thrown;
      },
    );
    return group.map(async (request, at) => {
      const { body, problem } = (await replies)[at] ?? {};
      if (body !== undefined) return { body: validateReply(operation.reply, body, operation.name), raw: noBytes };
      const fault = problem && parseProblem(problem);
      if (fault?.retryable === false) throw fault;
      return this.#sendAlone(request, this.clock.monotonic() - sentAt);
    });
  }

  #sendAlone({ operation, options, json, raw, traceparent }: Request, usedMs: number): Promise<TypedReply<unknown>> {
    const timeoutMs = Math.max(1, options.timeoutMs - usedMs);
    return this.send(operation, { payload: Buffer.from(json), raw }, { ...options, timeoutMs }, traceparent);
  }
}
