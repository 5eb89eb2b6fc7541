import type { JobId, NodeId, PartId } from '@das/kernel';
import { z } from 'zod';
import { limits, idempotencyKeyPattern } from './limits.js';

const token = /^[A-Za-z0-9_-]{1,64}$/;

export const nodeIdSchema = z
  .string()
  .regex(token)
  .describe('name of a node')
  .transform((s) => s as NodeId) as unknown as z.ZodType<NodeId>;
export const jobIdSchema = z
  .string()
  .regex(token)
  .describe('id of a job')
  .transform((s) => s as JobId) as unknown as z.ZodType<JobId>;
export const partIdSchema = z
  .string()
  .regex(/^(split|map|reduce|gather|main):\d+-\d+(~\d+)?$/)
  .describe('id of a part: <kind>:<from>-<to>, with ~<tries> after a retry')
  .transform((s) => s as PartId) as unknown as z.ZodType<PartId>;

/**
 * A position in the list of jobs: the creation time and the ID of a job. The list is ordered by both. So the position stays valid after the
 * job is deleted.
 */
export const jobCursorSchema = z
  .string()
  .regex(/^\d{1,15}\.[A-Za-z0-9_-]{1,64}$/, 'expected `next` of the previous page')
  .describe('`next` of the previous page');

/** Returns the position of a job in the list. `createdAt` is in ms. */
export const formatJobCursor = (createdAt: number, job: JobId): string => `${createdAt}.${job}`;

/** Parses a position in the list of jobs. `cursor` must match {@link jobCursorSchema}. */
export function parseJobCursor(cursor: string): { readonly createdAt: number; readonly job: JobId } {
  const dot = cursor.indexOf('.');
  return { createdAt: Number(cursor.slice(0, dot)), job: cursor.slice(dot + 1) as JobId };
}

/** Returns the schema of a count. Both JavaScript and Postgres (`bigint`) represent every permitted value exactly. */
export const count = (what: string): z.ZodType<number> => z.int().min(0).max(Number.MAX_SAFE_INTEGER).describe(what);
export const bundlePathSchema = z
  .string()
  .min(1)
  .max(limits.bundlePathChars)
  .describe('path of a file in a bundle, with / as separator');
export const digestSchema = z
  .string()
  .regex(/^[0-9a-f]{64}$/)
  .describe('SHA-256 of the bytes, in hex');

/** Same as the REST header `Idempotency-Key`. */
export const idempotencyKeySchema = z
  .string()
  .regex(idempotencyKeyPattern, 'expected 1 to 255 visible ASCII characters')
  .optional()
  .describe(
    'a repeated submission with the same key returns the same job, until the job is deleted; same as the REST header Idempotency-Key',
  );

export const crc32Schema = z
  .uint32()
  .describe('CRC-32 of the bytes, which reveals damage at less cost than the digest');

/** A key is shorter than a digest, because the table `blobs` has both the pages by key and the scripts by digest. */
export const storageKeySchema = z
  .string()
  .regex(/^[A-Za-z0-9_-]{1,63}$/)
  .describe('random name of one copy of an object in the storage');

/** A path on the machine of a client. */
export const localPathSchema = z.string().min(1).max(4_096);
