import {
  type ApiOperation,
  type HttpRoute,
  api,
  failureSchema,
  jobEventSchema,
  jobViewSchema,
  problemSchema,
  resubmissionRequestSchema,
  submissionSchema,
  annotationSchema,
} from '@das/contracts';
import { z } from 'zod';
import { type RequestParts, splitRequest } from './request-parts.js';

type JsonSchema = z.core.JSONSchema.JSONSchema;
type MediaTypes = readonly (readonly [type: string, schema: z.ZodType])[];

/** An operation that REST offers. */
interface Route extends ApiOperation {
  readonly id: string;
  readonly http: HttpRoute;
}

/** The operations that REST offers. */
export const routes = Object.entries<ApiOperation>(api).flatMap(([id, { http, ...operation }]): Route[] =>
  http === undefined ? [] : [{ ...operation, id, http }],
);

const problem = problemSchema.extend({
  failure: failureSchema.optional().describe('the reason why a job has no result'),
});

/** The schemas that the document contains once, with their names. All others appear where they are used. */
const components = new Map<unknown, string>([
  [submissionSchema, 'Submission'],
  [resubmissionRequestSchema, 'Retry'],
  [jobViewSchema, 'Job'],
  [jobEventSchema, 'Event'],
  [problem, 'Problem'],
  [annotationSchema, 'Annotation'],
]);

/** Returns the OpenAPI document of the REST API. */
export function openApiDocument(): object {
  return {
    openapi: '3.0.3',
    info: {
      title: 'DAS Node',
      version: '1',
      description:
        'Runs a script on all of your machines. Every node accepts jobs and returns results. Errors are RFC 9457 problem ' +
        'documents; docs/reference/errors.md lists their codes.',
      license: { name: 'Apache-2.0' },
    },
    security: [{ token: [] }],
    paths: toPaths(),
    components: {
      securitySchemes: { token: { type: 'http', scheme: 'bearer' } },
      schemas: Object.fromEntries([...components].map(([schema, name]) => [name, toSchema(schema as z.ZodType, name)])),
    },
  };
}

/**
 * Converts a schema to OpenAPI, in the form for requests: fields with a default are optional, and IDs are strings. Components become
 * references, except for the component `ownName`.
 */
function toSchema(schema: z.ZodType, ownName?: string): JsonSchema {
  return z.toJSONSchema(schema, {
    target: 'openapi-3.0',
    io: 'input',
    override: ({ zodSchema, jsonSchema }) => {
      // zod adds this keyword to base64 strings, but OpenAPI 3.0 does not permit it.
      delete jsonSchema.contentEncoding;
      // In zod, `readonly` means immutable. In OpenAPI, it means that a request must not contain the field.
      delete jsonSchema.readOnly;
      const name = components.get(zodSchema);
      if (name === undefined || name === ownName) return;
      for (const keyword of Object.keys(jsonSchema)) Reflect.deleteProperty(jsonSchema, keyword);
      jsonSchema.$ref = `#/components/schemas/${name}`;
    },
  });
}

/** OpenAPI permits one operation for a method and a path. So the routes with a selector are merged into the route without one. */
function toPaths(): object {
  const paths: Record<string, Record<string, object>> = {};
  for (const route of routes.filter(({ http }) => !http.includes('?'))) {
    const parts = splitRequest(route.http, route);
    const variants = routes.filter(({ http }) => http.startsWith(`${route.http}?`));
    (paths[parts.path] ??= {})[parts.method.toLowerCase()] = toOperation(route, parts, variants);
  }
  return paths;
}

function toOperation(route: Route, parts: RequestParts, variants: readonly Route[]): object {
  const { id, scope, upload, statuses = { 200: 'the reply' } } = route;
  const body = upload ?? (parts.place === 'body' ? { 'application/json': parts.others } : undefined);
  const replies = [route, ...variants].flatMap(listReplies);
  const content = replies.length === 0 ? undefined : toContent(replies);
  const notes = variants.map(
    (one) => `With \`${one.http.split('?')[1]}\`${one.private ? ' (private)' : ''}: ${one.summary}`,
  );
  return {
    operationId: id,
    summary: [route.summary, ...notes].join(' '),
    security: scope === 'open' ? [] : undefined,
    'x-scope': scope,
    'x-internal': route.private,
    parameters: mergeParameters([route, ...variants].flatMap(listParameters)),
    requestBody: body && { required: true, content: toContent(Object.entries(body)) },
    responses: {
      ...Object.fromEntries(
        Object.entries(statuses).map(([status, description]) => [status, { description, content }]),
      ),
      default: {
        description: 'The error, with the field, the expected value and a hint',
        content: toContent([['application/problem+json', problem]]),
      },
    },
  };
}

const listReplies = ({ reply, paged, download = {} }: Route): MediaTypes => [
  ...(reply ? [['application/json', reply] as const] : []),
  ...(paged ? [['application/x-ndjson', z.string()] as const] : []),
  ...Object.entries(download),
];

function toContent(types: MediaTypes): object {
  const content: Record<string, { schema: JsonSchema }> = {};
  for (const [type, schema] of types) content[type] = { schema: permitEither(content[type]?.schema, toSchema(schema)) };
  return content;
}

const permitEither = (first: JsonSchema | undefined, second: JsonSchema): JsonSchema =>
  first === undefined || JSON.stringify(first) === JSON.stringify(second) ? second : { anyOf: [first, second] };

interface Parameter {
  readonly name: string;
  readonly in: 'path' | 'query' | 'header';
  readonly required: boolean;
  readonly schema: JsonSchema;
}

function listParameters(route: Route): Parameter[] {
  const { parameters, inPath, others, place, selector } = splitRequest(route.http, route);
  const path = Object.fromEntries(parameters.map(({ name, field }) => [name, inPath.shape[field]]));
  const [name, value] = selector?.split('=') ?? [];
  // The route without a selector declares a flag such as `follow=1` itself.
  const selecting = name === undefined || value === '1' ? {} : { [name]: z.literal(value ?? '').optional() };
  return [
    ...toParameters(z.object(path), 'path'),
    ...toParameters(z.object(selecting), 'query'),
    ...(place === 'query' ? toParameters(others, 'query') : []),
    ...(route.headers ? toParameters(route.headers, 'header') : []),
  ];
}

function toParameters(fields: z.ZodType, place: Parameter['in']): Parameter[] {
  const { properties = {}, required = [] } = toSchema(fields);
  return Object.entries(properties).map(([name, schema]) => ({
    name,
    in: place,
    required: required.includes(name),
    schema: schema as JsonSchema,
  }));
}

function mergeParameters(parameters: readonly Parameter[]): Parameter[] {
  const merged = new Map<string, Parameter>();
  for (const one of parameters)
    merged.set(one.name, { ...one, schema: permitEither(merged.get(one.name)?.schema, one.schema) });
  return [...merged.values()];
}
