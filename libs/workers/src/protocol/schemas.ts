import {
  digestSchema,
  fenceSchema,
  functionsSchema,
  itemEndingSchema,
  limits,
  lockTtlMsSchema,
  lockLimits,
  lockNameSchema,
  retryWishSchema,
} from '@das/contracts';
import { z } from 'zod';
import { scriptFailureCodes } from '../core/failures.js';

/* Schemas for the messages of a worker. The script runs in the worker's process and can send anything, so all messages are validated. */

const text = (max: number): z.ZodType<string> => z.string().transform((s) => s.slice(0, max));
const count = z.int().min(0).max(Number.MAX_SAFE_INTEGER);

const scriptFailureSchema = z.object({
  code: z.enum(scriptFailureCodes).optional(),
  message: text(limits.messageChars),
  traceback: text(limits.tracebackChars).optional(),
  hint: text(1_000).optional(),
  itemText: text(1_000).optional(),
  unexplained: z.boolean().optional(),
  retry: retryWishSchema.optional(),
});
export const itemFailedSchema = scriptFailureSchema.extend({ item: count, ending: itemEndingSchema.optional() });
export const loadedSchema = z.object({ failure: scriptFailureSchema.nullable() });
export const inspectedSchema = z.object({
  functions: functionsSchema.optional(),
  params: z.object({ line: count, value: z.unknown() }).optional(),
  fault: z
    .object({ file: text(400).optional(), line: count, column: count, text: text(500), message: text(1_000) })
    .optional(),
});
export const helperRequestSchema = z.object({ tool: z.string().max(40) });
export const pairsHeadSchema = z.object({ items: count, buckets: z.array(z.tuple([count, count])).max(1024) });
export const blockSchema = z.object({ no: count, from: count, to: count, digest: digestSchema });
export const endSchema = z.object({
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
export const callSchema = z.discriminatedUnion('op', [lockCallSchema, objectCallSchema, startCallSchema]);
