import { type ApiOperation, type HttpRoute, createValidationFault, parseValid } from '@das/contracts';
import type { Clock } from '@das/kernel';
import { CLOCK } from '@das/platform';
import { type ExecutionContext, Inject, Injectable, type PipeTransform } from '@nestjs/common';
import type { Request } from 'express';
import { z } from 'zod';
import { readJson } from '../body/body.js';
import { type RequestParts, convertTexts, splitRequest } from './request-parts.js';

/** A request that is not read yet. */
export interface RawRequest {
  readonly operation: ApiOperation;
  readonly context: ExecutionContext;
}

/** Maximum size of a JSON body in bytes, unless the operation permits more. Most requests have a few short fields. */
const bodyBytesDefault = 1_024;
const noFields = z.strictObject({});

/** Reads and validates the request of an operation. Nest runs pipes after guards, so no body is read before the authentication. */
@Injectable()
export class RequestPipe implements PipeTransform<RawRequest> {
  /** zod compiles a schema at its first use, so the parts of each route are kept. */
  readonly #parts = new Map<HttpRoute, RequestParts>();

  constructor(@Inject(CLOCK) private readonly clock: Clock) {}

  /** @throws Fault REQUEST_INVALID with the name of the field; the faults of {@link readJson}. */
  async transform({ operation, context }: RawRequest): Promise<unknown> {
    const { http, bodyBytesMax = bodyBytesDefault } = operation;
    // The bus validates every message with the same schema.
    if (context.getType() !== 'http' || http === undefined) return context.switchToRpc().getData();
    const parts = this.#parts.getOrInsertComputed(http, () => splitRequest(http, operation));
    const request = context.switchToHttp().getRequest<Request>();
    const path = parseTexts(parts.inPath, readPath(parts, request), 'the path');
    const query = parseTexts(parts.place === 'query' ? parts.others : noFields, readQuery(parts, request), 'the query');
    if (parts.place === 'query') return Object.assign({}, query, path);
    const body = parseValid(parts.others, await readJson(request, this.clock, bodyBytesMax), 'the body');
    return Object.assign({}, body, path);
  }
}

function parseTexts(schema: z.ZodType, texts: object, what: string): unknown {
  const read = schema.safeParse(convertTexts(schema, texts), { error: describeText });
  if (read.success) return read.data;
  throw createValidationFault(read.error, what, 'GET /openapi.json lists the parameters of each route', schema);
}

/** Every value in a URL is text, so the message shows the value instead of its type. */
const describeText: z.core.$ZodErrorMap = (issue) =>
  issue.code === 'invalid_type' && typeof issue.input === 'string'
    ? `expected ${issue.expected}, got ${JSON.stringify(issue.input.slice(0, 60))}`
    : undefined;

/** Express returns a parameter that contains slashes as a list. */
const readPath = ({ parameters }: RequestParts, { params }: Request): object =>
  Object.fromEntries(parameters.map(({ name, field }) => [field, [params[name]].flat().join('/')]));

const readQuery = ({ selector }: RequestParts, { query }: Request): object =>
  Object.fromEntries(Object.entries(query).filter(([name]) => !selector?.startsWith(`${name}=`)));
