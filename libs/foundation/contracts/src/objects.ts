import { z } from 'zod';
import { digestSchema } from './values/ids.js';
import { limits } from './values/limits.js';

/* Objects and input files in the public API. */

/** Name of a file: a relative path with `/`, without `..`. The text after the last `/` becomes the name of the file on the node. */
const fileNameSchema = z
  .string()
  .max(limits.fileNameChars)
  .refine(
    (name) => !name.includes('\0') && name.split('/').every((part) => !['', '.', '..'].includes(part)),
    'expected a relative path without empty parts and ..',
  )
  .refine((name) => new TextEncoder().encode(name.slice(name.lastIndexOf('/') + 1)).length <= 255, {
    message: 'the last part of the name has more than 255 bytes',
  });

/** The largest time that a JavaScript date can represent (ms). */
const dateMsMax = 8.64e15;

/**
 * The place of a small file in a pack. A pack is an ordinary object that consists of the bytes of several files, without headers. The
 * entry of each file has its own size and digest.
 */
export const packPlaceSchema = z
  .strictObject({
    object: digestSchema.describe('SHA-256 of the pack'),
    offset: z.int().min(0).max(limits.packBytesMax).describe('position of the first byte of the file in the pack'),
  })
  .describe('place of a small file in a pack: an object that holds the bytes of several files');
export type PackPlace = z.infer<typeof packPlaceSchema>;

/** The longest path that Linux accepts. */
const pathCharsMax = 4_095;

/** An item that is a file. Its content is an object, stays with the submitter, or if it is small, is in a pack or included as text or base64. */
export const fileItemSchema = z
  .strictObject({
    name: fileNameSchema.describe('path of the file, as the script sees it'),
    bytes: z.int().min(0).optional().describe('size of the file; the API fills it in'),
    executable: z.boolean().optional().describe('whether the script can run the file (default: false)'),
    modifiedMs: z
      .int()
      .min(-dateMsMax)
      .max(dateMsMax)
      .optional()
      .describe('time of the last modification (ms since 1970, by the clock of the client)'),
    object: digestSchema.optional(),
    sha256: digestSchema.optional().describe('SHA-256 of a file in a pack'),
    pack: packPlaceSchema.optional(),
    text: z.string().optional(),
    base64: z.base64().optional(),
    path: z
      .string()
      .max(pathCharsMax)
      .regex(/^[^\0]+$/, 'expected a path')
      .optional()
      .describe('only outside a sandbox: the path as the submitter has typed it'),
    stamp: z
      .string()
      .max(100)
      .optional()
      .describe('for `path`: size and times of the file; `reuse` keeps a result only if they are equal'),
  })
  .refine(({ path, bytes }) => path === undefined || bytes !== undefined, 'an item with a path needs bytes')
  .refine(
    ({ object, pack, text, base64, path }) =>
      [object, pack, text, base64, path].filter((content) => content !== undefined).length === 1,
    'expected exactly one of object, pack, text, base64 and path',
  )
  .refine(
    ({ pack, sha256, bytes = Infinity }) =>
      pack === undefined ? sha256 === undefined : sha256 !== undefined && bytes <= limits.packedFileBytesMax,
    `expected pack together with sha256 and with bytes of at most ${limits.packedFileBytesMax}`,
  );
export type FileItem = z.infer<typeof fileItemSchema>;

/** Returns the object that holds the content of a file: the file itself or its pack. Undefined if the item has no object. */
export const findFileObject = ({ object, pack }: FileItem): string | undefined => object ?? pack?.object;

/** A stored object. */
export const objectViewSchema = z.object({
  sha256: digestSchema,
  bytes: z.int().min(0).describe('size of the object (bytes)'),
});
export type ObjectView = z.infer<typeof objectViewSchema>;

/** A list of digests. In the request, it names objects. In the response, it contains only the objects that are not stored. */
export const missingObjectsSchema = z.strictObject({ sha256: z.array(digestSchema).max(1_000) });
