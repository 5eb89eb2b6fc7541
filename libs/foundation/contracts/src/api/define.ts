import { z } from 'zod';
import type { Scope } from '../access/scopes.js';
import { type Operation, defineOperation } from '../operation.js';
import type { HttpRoute } from './http.js';

/** One row of the table of the public API. */
export interface ApiOperation {
  readonly summary: string;
  readonly scope: Scope;
  /** If true, the operation exists for the web page. It can change in any version, so other programs must not use it. */
  readonly private?: true;
  /** Omitted if only NATS offers the operation. */
  readonly http?: HttpRoute;
  /** All fields of the path, the query and the JSON body. Over NATS, all of them are the payload. */
  readonly request: z.ZodType;
  /** The reply, if it is JSON. */
  readonly reply?: z.ZodType;
  /** If true, the reply can be NDJSON of any length. REST sends all of it. NATS sends one page and the cursor of the next one. */
  readonly paged?: true;
  /** Maximum size of the JSON body over REST (bytes). Default: 1,024. */
  readonly bodyBytesMax?: number;
  /** If true, REST expects the fields in the query, although the method could have a body. */
  readonly inQuery?: true;
  /** The body by media type, if the handler reads it itself. The fields of `request` are then in the path and the query. */
  readonly upload?: Readonly<Record<string, z.ZodType>>;
  /** The replies other than JSON, by media type. */
  readonly download?: Readonly<Record<string, z.ZodType>>;
  /** The HTTP headers that the handler reads. */
  readonly headers?: z.ZodObject;
  /** The meaning of each HTTP status that is not a problem document. The lowest one is the default. Default: 200. */
  readonly statuses?: Readonly<Record<number, string>>;
  /** The operation on the message bus. Omitted if only REST offers the operation. */
  readonly bus?: Operation<unknown, unknown>;
}

/** The types of a request as a client writes it: fields with a default are optional. */
export type InputOf<O extends Pick<ApiOperation, 'request'>> = z.input<O['request']>;

type Definition = Omit<ApiOperation, 'bus'>;
type MessageDefinition = Omit<Definition, 'upload' | 'headers'> & { readonly request: z.ZodObject };

const cursor = z.string().max(100).optional().describe('the header `das-next` of the previous page');
const pageSchema = z.object({ next: z.string().optional() });

/** Defines an operation that NATS offers as `das.v1.<name>.<sender>`, and REST as `http`. One handler serves both. */
export function defineApiOperation<const D extends MessageDefinition>(
  name: `${string}.${string}`,
  definition: D,
): D & { readonly bus: Operation<unknown, unknown> } {
  const { request, reply, paged } = definition;
  const replies = [...(reply ? [reply] : []), ...(paged ? [pageSchema] : [])];
  const message = paged ? request.extend({ cursor }) : request;
  const anyReply = replies.length === 1 ? replies[0]! : z.union(replies);
  return { ...definition, bus: defineOperation(name, message, anyReply, { from: 'client', to: 'control' }) };
}

/** Defines an operation that needs HTTP itself: an upload, a stream, a file or a cookie. */
export const defineRoute = <const D extends Definition & { readonly http: HttpRoute }>(definition: D): D => definition;
