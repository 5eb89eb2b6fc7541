import {
  digestSchema,
  failureSchema,
  fenceSchema,
  functionsSchema,
  itemEndingSchema,
  limits,
  lockTtlMsSchema,
  lockLimits,
  lockNameSchema,
  outputStreams,
  retryDirectiveSchema,
} from '@das/contracts';
import { z } from 'zod';
import { scriptFailureCodes } from '../core/failures.js';
import { type Frame, splitHead } from './frames.js';

/* The messages of a worker. The script runs in the worker's process and can send anything, so all of them are validated and limited. */

const text = (max: number): z.ZodType<string> => z.string().transform((s) => s.slice(0, max));
const count = z.int().min(0).max(Number.MAX_SAFE_INTEGER);

const scriptFailureSchema = z.object({
  code: z.enum(scriptFailureCodes).optional(),
  message: text(limits.messageChars),
  traceback: text(limits.tracebackChars).optional(),
  thrown: z
    .array(z.object({ message: text(limits.causeChars), code: text(80).optional() }))
    .max(limits.thrownErrorsMax)
    .optional(),
  hint: text(1_000).optional(),
  itemText: text(1_000).optional(),
  unexplained: z.boolean().optional(),
  isExhausted: z.boolean().optional(),
  isGivenUp: z.boolean().optional(),
  limit: failureSchema.shape.limit,
  retry: retryDirectiveSchema.optional(),
});
const itemFailedSchema = scriptFailureSchema.extend({ item: count, ending: itemEndingSchema.optional() });
const loadedSchema = z.object({ failure: scriptFailureSchema.nullable() });
const inspectedSchema = z.object({
  functions: functionsSchema.optional(),
  params: z.object({ line: count, value: z.unknown() }).optional(),
  fault: z
    .object({ file: text(400).optional(), line: count, column: count, text: text(500), message: text(1_000) })
    .optional(),
});
const helperRequestSchema = z.object({ tool: z.string().max(40) });
const pairsHeadSchema = z.object({ items: count, buckets: z.array(z.tuple([count, count])).max(1024) });
const blockSchema = z.object({ no: count, from: count, to: count, digest: digestSchema });
const endSchema = z.object({
  items: count.optional(),
  failure: scriptFailureSchema.optional(),
  fatal: scriptFailureSchema.optional(),
  differs: text(900).optional(),
  left: text(300).optional(),
  isSpent: z.boolean().optional(),
});

const call = { id: count, name: lockNameSchema };
const lockCallSchema = z.discriminatedUnion('op', [
  z.object({ op: z.literal('acquire'), ...call, ttlMs: lockTtlMsSchema, waitMs: count.max(lockLimits.waitMsMax) }),
  z.object({ op: z.literal('renew'), ...call, fence: fenceSchema, ttlMs: lockTtlMsSchema }),
  z.object({ op: z.literal('release'), ...call, fence: fenceSchema.optional() }),
]);
const objectCallSchema = z.discriminatedUnion('op', [
  z.object({ op: z.literal('open'), id: count, sha256: digestSchema }),
  z.object({ op: z.literal('store'), id: count, item: count.optional() }),
]);
const startCallSchema = z.object({ op: z.literal('start'), id: count });
/** A request of the worker: for a lock, an object, or the start of an item. */
const callSchema = z.discriminatedUnion('op', [lockCallSchema, objectCallSchema, startCallSchema]);

/** Maximum size of a frame (bytes). It must be able to contain the largest result and a header. */
export const frameBytesMax = limits.resultBytesMax + 1024 * 1024;
/**
 * Maximum size of a frame that reports a failure (bytes). A failure has at most about 11,000 characters. One character can need 12 bytes,
 * because a worker may escape characters that are not ASCII.
 */
const failureBytesMax = 256 * 1024;
const requestBytesMax = 4 * 1024;
/** A frame with output of a command begins with its item (u64) and its descriptor (u8). */
const outputHeadBytes = 9;

const asBytes = (payload: Buffer): Buffer => payload;
const asJson =
  <T>(schema: z.ZodType<T>) =>
  (payload: Buffer): T =>
    schema.parse(JSON.parse(payload.toString()));
const asHeadAndLines =
  <T>(schema: z.ZodType<T>) =>
  (payload: Buffer): { readonly head: T; readonly lines: Buffer } => {
    const { head, raw } = splitHead(payload);
    return { head: schema.parse(head), lines: raw };
  };
const asResults = (payload: Buffer) => ({ items: payload.readUInt32LE(0), lines: payload.subarray(4) });
const asOutput = (payload: Buffer) => ({
  item: Number(payload.readBigUInt64LE(0)),
  stream: outputStreams[payload.readUInt8(8) - 1],
  bytes: payload.subarray(outputHeadBytes),
});
const asPrinted = (payload: Buffer) => ({
  stream: payload.readUInt8(0) === 1 ? ('stdout' as const) : ('stderr' as const),
  bytes: payload.subarray(1),
});
/** Only a Python worker names its version. */
const asVersion = (payload: Buffer) => ({ python: /"python": ?"([\w.+]{1,40})"/.exec(payload.toString())?.[1] });

/** Only messages with results can be large, because the executor parses all others on its main thread. */
export const workerMessages = {
  ready: { letter: 'R', bytesMax: requestBytesMax, decode: asVersion },
  inspected: { letter: 'I', bytesMax: failureBytesMax, decode: asJson(inspectedSchema) },
  loaded: { letter: 'L', bytesMax: failureBytesMax, decode: asJson(loadedSchema) },
  helperRequest: { letter: 'T', bytesMax: requestBytesMax, decode: asJson(helperRequestSchema) },
  results: { letter: 'O', bytesMax: frameBytesMax, decode: asResults },
  pairs: { letter: 'Q', bytesMax: frameBytesMax, decode: asHeadAndLines(pairsHeadSchema) },
  stepLines: { letter: 'W', bytesMax: frameBytesMax, decode: asBytes },
  block: { letter: 'K', bytesMax: frameBytesMax, decode: asHeadAndLines(blockSchema) },
  itemOutput: { letter: 'Y', bytesMax: limits.pageBytesMax + outputHeadBytes, decode: asOutput },
  itemSucceeded: { letter: 'Z', bytesMax: requestBytesMax, decode: asJson(itemEndingSchema) },
  itemFailed: { letter: 'F', bytesMax: failureBytesMax, decode: asJson(itemFailedSchema) },
  call: { letter: 'C', bytesMax: requestBytesMax, decode: asJson(callSchema) },
  objectBytes: { letter: 'U', bytesMax: limits.pageBytesMax, decode: asBytes },
  ended: { letter: 'X', bytesMax: failureBytesMax, decode: asJson(endSchema) },
  ending: { letter: 'N', bytesMax: requestBytesMax, decode: asBytes },
  /** [u64 ID of an item in a place][frame], like a record. */
  ofItem: { letter: 'M', bytesMax: frameBytesMax, decode: asBytes },
  printed: { letter: 'G', bytesMax: limits.pageBytesMax, decode: asPrinted },
  bound: { letter: 'J', bytesMax: requestBytesMax, decode: asBytes },
} as const;

export type WorkerMessageType = keyof typeof workerMessages;
export type Body<T extends WorkerMessageType> = ReturnType<(typeof workerMessages)[T]['decode']>;
export type WorkerMessage = {
  [T in WorkerMessageType]: { readonly type: T; readonly body: Body<T> };
}[WorkerMessageType];

const rows = Object.entries<{ letter: string; bytesMax: number; decode: (payload: Buffer) => unknown }>(workerMessages);
const rowsByLetter = new Map(rows.map(([type, { letter, decode }]) => [letter, { type, decode }]));
export const bytesMaxByLetter = new Map(rows.map(([, { letter, bytesMax }]) => [letter, bytesMax]));

/** Decodes a frame that `FrameReader` has accepted. @throws if the payload is invalid. */
export function decodeMessage({ letter, payload }: Frame): WorkerMessage {
  const { type, decode } = rowsByLetter.get(letter)!;
  return { type, body: decode(payload) } as WorkerMessage;
}
