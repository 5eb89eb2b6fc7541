import { z } from 'zod';
import { count, crc32Schema, digestSchema, jobIdSchema, nodeIdSchema, storageKeySchema } from '../values/ids.js';
import { limits } from '../values/limits.js';
import { defineOperation } from '../operation.js';

/*
 * Objects: sequences of bytes that never change. An object is named by its SHA-256, and a code bundle by the digest of its manifest. Bytes
 * are sent in pages of `limits.pageBytesMax`; only the last page of an object may be smaller. Several copies of an object can exist, each
 * with its own storage key.
 */

const userSchema = z.string().max(64).optional();

/** A stored copy of an object. */
export const storedObjectSchema = z.object({
  sha256: digestSchema.describe('name of the object'),
  key: storageKeySchema,
  bytes: count('size of the object (bytes)'),
  files: count('number of files, for a code bundle').optional(),
  doubted: z.boolean().optional().describe('a reader reported that this copy is damaged; upload the object again'),
});
export type StoredObject = z.infer<typeof storedObjectSchema>;

/** An interrupted upload, which can be continued after its first `pages` pages. */
export const partialObjectSchema = z.object({ key: storageKeySchema, pages: count('number of stored pages') });
export type PartialObject = z.infer<typeof partialObjectSchema>;

/**
 * Returns each given object that is stored completely. The store then keeps them for at least `limits.objectKeptMs`. If `job` is
 * set, the store also keeps them until this job is deleted. With `partial`, the reply also contains the unfinished upload of the first
 * given object.
 */
export const findObjects = defineOperation(
  'objects.find',
  z.object({
    objects: z.array(digestSchema).max(limits.objectsPerRequestMax),
    job: jobIdSchema.optional().describe('job that refers to the objects from now on'),
    heldBy: jobIdSchema
      .optional()
      .describe('only return objects that this job, or an earlier job that it continues, refers to'),
    user: userSchema.describe('only return objects that this user has stored, or that a job of this user refers to'),
    partial: z.boolean().optional(),
  }),
  z.object({ objects: z.array(storedObjectSchema), partial: partialObjectSchema.optional() }),
  {
    from: 'worker',
    claims: ({ objects, job, heldBy, partial }) => [
      { ran: heldBy, needsControl: job !== undefined || partial === true },
      ...(heldBy === undefined ? objects.map((uses) => ({ uses })) : []),
    ],
  },
);

/**
 * Stores one page, which is sent as raw bytes. The first page with a new key starts an upload. If the upload is interrupted, another client
 * can continue it. That client sends the pages that follow the first `confirmed` pages.
 */
export const putObjectPage = defineOperation(
  'objects.put',
  z.object({
    key: storageKeySchema,
    page: count('number of the page, from 0'),
    confirmed: count('number of pages, counted from the first one, that the store has confirmed').default(0),
    sha256: digestSchema.optional().describe('name under which the unfinished upload can be found'),
    job: jobIdSchema.optional().describe('the unfinished upload is kept exactly as long as this job runs'),
  }),
  z.object({}),
  { from: 'worker', unchecked: 'a key is its own permission' },
);

const objectDigestSchema = z.object({ sha256: digestSchema, bytes: count('size (bytes)'), crc32: crc32Schema });
export type ObjectDigest = z.infer<typeof objectDigestSchema>;

/**
 * Hashes an upload for a caller that has not done so (ADR 16). The upload accepts no page afterwards. Idempotent. The reply has no
 * digest if the upload is not a file in the folder of the storage.
 */
export const hashObject = defineOperation(
  'objects.hash',
  z.object({ key: storageKeySchema }),
  z.object({ digest: objectDigestSchema.optional() }),
  { from: 'worker', unchecked: 'a key is its own permission' },
);

/**
 * Completes an upload after all pages were stored and the caller has checked the digest. Idempotent. If the object is already stored,
 * deletes the new copy. `incomplete`: the upload no longer exists or has other bytes, and must start again.
 */
export const sealObject = defineOperation(
  'objects.seal',
  z.object({
    key: storageKeySchema,
    sha256: digestSchema,
    bytes: count('size (bytes)'),
    files: count('number of files, for a code bundle').optional(),
    job: jobIdSchema.optional().describe('job that refers to the object from now on'),
    user: userSchema.describe('user who may use the object from now on'),
    verify: z.boolean().optional().describe('the store checks the digest itself, as it always does for workers'),
  }),
  z.object({ outcome: z.enum(['sealed', 'incomplete']) }),
  {
    from: 'worker',
    claims: ({ job, user, files }) => ({ ran: job, needsControl: job === undefined || (user ?? files) !== undefined }),
  },
);

/** Returns one page as raw bytes. `found` is false if this copy was deleted. In this case, the caller must call `findObjects` again. */
export const readObjectPage = defineOperation(
  'objects.read',
  z.object({ key: storageKeySchema, page: count('number of the page, from 0') }),
  z.object({ found: z.boolean() }),
  { from: 'worker', unchecked: 'a key is its own permission' },
);

/**
 * Reports that a copy is damaged or incomplete. Clients can then upload the object again, and the new copy replaces this one if the store
 * finds the damage too. If the copy is an unfinished upload, clients can no longer continue it, and one
 * without a digest is deleted. A wrong report only causes one unnecessary upload.
 */
export const reportCorruptObject = defineOperation(
  'objects.report-corruption',
  z.object({ key: storageKeySchema }),
  z.object({}),
  {
    from: 'worker',
    unchecked: 'a key is its own permission',
  },
);

/** Maximum number of addresses of one page server. */
export const pageHostsMax = 8;

const pageAddressSchema = z.object({
  hosts: z
    .array(z.union([z.ipv4(), z.ipv6()]))
    .min(1)
    .max(pageHostsMax)
    .describe('IP addresses of the server, in the order in which to try them'),
  port: z.int().min(1).max(65_535).describe('TCP port of the server'),
  identity: z.string().max(100).describe('name of the key, which the client sends in the handshake'),
  secret: z
    .string()
    .regex(/^[0-9a-f]{64}$/)
    .describe('pre-shared key for TLS (hex); it belongs to the sender, and is valid for 20 minutes'),
});
export type PageAddress = z.infer<typeof pageAddressSchema>;

/** Returns where a node with the storage handles `objects.put` and `objects.read` by HTTPS, so that pages need not pass the broker. */
export const locatePages = defineOperation(
  'objects.locate',
  z.object({}),
  z.object({ node: nodeIdSchema.describe('node of the server'), address: pageAddressSchema }),
  { from: 'worker', unchecked: 'the server needs the key of an object too' },
);
