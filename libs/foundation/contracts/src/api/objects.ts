import { z } from 'zod';
import { missingObjectsSchema, objectViewSchema } from '../objects.js';
import { defineApiOperation, defineRoute } from './define.js';
import { bytes, digest, noFields, text, wholeNumber } from './fields.js';

const ofObject = z.strictObject({ sha256: digest });

export const storeObject = defineRoute({
  summary:
    'Store the body, of any size, as an object. It is deleted a day after its last use, unless a job refers to it.',
  http: 'POST /v1/objects',
  scope: 'submit',
  request: noFields,
  upload: bytes,
  reply: objectViewSchema,
  statuses: { 201: 'the object is stored' },
});

export const findMissingObjects = defineApiOperation('objects.missing', {
  summary: 'Find out which of the objects are not stored.',
  http: 'POST /v1/objects/missing',
  scope: 'submit',
  request: missingObjectsSchema,
  bodyBytesMax: 128 * 1024,
  reply: missingObjectsSchema,
});

export const putObject = defineRoute({
  summary: 'Store the body under its SHA-256. If the digest is different: 422.',
  http: 'PUT /v1/objects/{sha256}',
  scope: 'submit',
  request: ofObject,
  headers: z.object({
    'Content-Range': text
      .optional()
      .describe('`bytes FIRST-LAST/TOTAL` continues an upload that broke off; FIRST is `das-stored` of HEAD'),
  }),
  upload: bytes,
  reply: objectViewSchema,
  statuses: { 200: 'the object was already stored', 201: 'the object is stored' },
});

export const checkObject = defineRoute({
  summary:
    'Check whether an object is stored completely. The header das-key then names its copy in the storage. If it is not: 404, with the number of stored bytes in the header das-stored.',
  http: 'HEAD /v1/objects/{sha256}',
  scope: 'submit',
  request: ofObject,
});

export const reportDamagedObject = defineRoute({
  summary:
    'Report that an object is damaged. The node reads it, and if that is true, the next upload of its bytes replaces it.',
  http: 'POST /v1/objects/{sha256}/damage',
  scope: 'submit',
  request: ofObject,
  reply: z.object({}),
});

export const getPackedFile = defineRoute({
  summary: 'Get a small file from a pack, or a range of it. If the file has another digest: 422.',
  http: 'GET /v1/objects/{object}/{sha256}',
  scope: 'read',
  request: ofObject.extend({
    object: digest.describe('`pack.object` of the file'),
    offset: wholeNumber.describe('`pack.offset` of the file'),
    bytes: wholeNumber.describe('size of the file'),
  }),
  download: bytes,
  statuses: { 200: 'all bytes', 206: 'the bytes of the range' },
});

export const getObject = defineRoute({
  summary: 'Get the bytes of an object, or a range of them.',
  http: 'GET /v1/objects/{sha256}',
  scope: 'read',
  request: ofObject,
  headers: z.object({ Range: text.optional().describe('`bytes=FIRST-` continues a download that broke off') }),
  download: bytes,
  statuses: { 200: 'all bytes', 206: 'the bytes of the range' },
});
