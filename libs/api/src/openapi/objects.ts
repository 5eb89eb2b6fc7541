import { digestSchema } from '@das/contracts';
import { z } from 'zod';
import { type Routes, json, schemaRef } from './parts.js';

const pathParameters = z.object({ sha256: digestSchema });
const bytes = { 'application/octet-stream': { schema: { type: 'string', format: 'binary' } } };

/** Routes of objects: data of any size that is named by its SHA-256. */
export const objectRoutes: Routes = {
  'POST /v1/objects': {
    id: 'storeObject',
    summary:
      'Store the body, of any size, as an object. It is deleted a day after its last use, unless a job refers to it.',
    body: bytes,
    responses: { 201: json('the object is stored', 'Object') },
  },
  'POST /v1/objects/missing': {
    id: 'findMissingObjects',
    summary: 'Get those of the objects that are not stored.',
    body: { 'application/json': { schema: schemaRef('MissingObjects') } },
    responses: { 200: json('the digests of the missing objects', 'MissingObjects') },
  },
  'PUT /v1/objects/{sha256}': {
    id: 'putObject',
    pathParameters,
    summary: 'Store the body under its SHA-256. If the digest is different: 422.',
    headers: z.object({
      'Content-Range': z
        .string()
        .optional()
        .describe('`bytes FIRST-LAST/TOTAL` continues an upload that broke off; FIRST is `das-stored` of HEAD'),
    }),
    body: bytes,
    responses: { 200: json('the object was already stored', 'Object'), 201: json('the object is stored', 'Object') },
  },
  'HEAD /v1/objects/{sha256}': {
    id: 'checkObject',
    pathParameters,
    summary:
      'Check whether an object is stored completely. If it is not: 404, with the number of stored bytes in the header das-stored.',
    responses: { 200: { description: 'the object is stored' } },
  },
  'GET /v1/objects/{sha256}': {
    id: 'getObject',
    pathParameters,
    summary: 'Get the bytes of an object, or a range of them.',
    headers: z.object({ Range: z.string().optional().describe('`bytes=FIRST-` continues a download that broke off') }),
    responses: {
      200: { description: 'all bytes', content: bytes },
      206: { description: 'the bytes of the range', content: bytes },
    },
  },
};
