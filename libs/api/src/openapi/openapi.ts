import {
  alertsViewSchema,
  bundleSchema,
  digestSchema,
  fileListSchema,
  failureSchema,
  failuresViewSchema,
  getLeader,
  jobEventSchema,
  jobRowsSchema,
  inspectionRequestSchema,
  jobViewSchema,
  jobsDelete,
  jobsList,
  jobsSummarySchema,
  keyChangeSchema,
  keysViewSchema,
  liveEventSchemas,
  lockRequestSchema,
  logLinesSchema,
  lockReleasedSchema,
  lockViewSchema,
  membersViewSchema,
  nodesDrain,
  missingObjectsSchema,
  nodeViewSchema,
  objectViewSchema,
  partsPageSchema,
  problemSchema,
  scriptInspectionSchema,
  sessionRequestSchema,
  sessionViewSchema,
  signedInSchema,
  slotHistorySchema,
  reportSchema,
  retryRequestSchema,
  timelineSchema,
  submissionSchema,
} from '@das/contracts';
import { z } from 'zod';
import type { Route, Routes } from './parts.js';
import { routes } from './routes.js';

/** Schemas that routes refer to as `#/components/schemas/<name>`. */
const components = {
  Submission: submissionSchema,
  Retry: retryRequestSchema,
  Job: jobViewSchema,
  JobList: z.union([jobsList.reply, jobRowsSchema]),
  DeletedJob: jobsDelete.reply,
  JobsSummary: jobsSummarySchema,
  LogLines: logLinesSchema,
  Timeline: timelineSchema,
  Report: reportSchema,
  SlotHistory: slotHistorySchema,
  SignIn: sessionRequestSchema,
  SignedIn: signedInSchema,
  Session: sessionViewSchema,
  LiveEvent: z.union(Object.values(liveEventSchemas)),
  FileList: fileListSchema,
  CodeBundle: bundleSchema.extend({ digest: digestSchema }),
  Object: objectViewSchema,
  MissingObjects: missingObjectsSchema,
  Parts: partsPageSchema,
  Failures: failuresViewSchema,
  Event: jobEventSchema,
  Nodes: z.object({ nodes: z.array(nodeViewSchema) }),
  DrainedNode: nodesDrain.reply,
  Leader: getLeader.reply,
  Alerts: alertsViewSchema,
  Members: membersViewSchema,
  GossipKeys: keysViewSchema,
  GossipKeyChange: keyChangeSchema,
  LockAsk: lockRequestSchema,
  Lock: lockViewSchema,
  LockReleased: lockReleasedSchema,
  Health: z.object({ status: z.string() }),
  Readiness: z.object({ ready: z.boolean(), reasons: z.array(z.string()) }),
  InspectionRequest: inspectionRequestSchema,
  ScriptInspection: scriptInspectionSchema,
  Problem: problemSchema.extend({ failure: failureSchema.optional().describe('the reason why a job has no result') }),
} as const;

/** Returns the OpenAPI document of the REST API. It is generated from the schemas of the contracts and the routes of this service. */
export function openApiDocument(): object {
  return {
    openapi: '3.0.3',
    info: {
      title: 'DAS Node',
      version: '1',
      description:
        'Runs a script on all of your machines. Every node accepts jobs and returns results. Errors are RFC 9457 problem ' +
        'documents; docs/errors.md lists their codes.',
      license: { name: 'Apache-2.0' },
    },
    security: [{ token: [] }],
    paths: toPaths(routes),
    components: {
      securitySchemes: { token: { type: 'http', scheme: 'bearer' } },
      schemas: Object.fromEntries(Object.entries(components).map(([name, schema]) => [name, toSchema(schema)])),
    },
  };
}

/** Converts a schema to OpenAPI, in the form for requests: fields with a default are optional, and IDs are strings. */
function toSchema(schema: z.ZodType): z.core.JSONSchema.JSONSchema {
  // zod adds this keyword to base64 strings, but OpenAPI 3.0 does not permit it.
  return z.toJSONSchema(schema, {
    target: 'openapi-3.0',
    io: 'input',
    override: ({ jsonSchema }) => delete jsonSchema.contentEncoding,
  });
}

function toPaths(all: Routes): object {
  const paths: Record<string, Record<string, object>> = {};
  for (const [name, route] of Object.entries(all)) {
    const [method = '', path = ''] = name.split(' ');
    (paths[path] ??= {})[method.toLowerCase()] = toOperation(path, route);
  }
  return paths;
}

function toOperation(path: string, route: Route): object {
  const { summary, responses, body, open } = route;
  return {
    operationId: route.id,
    summary,
    ...(open === true ? { security: [] } : {}),
    parameters: listParameters(path, route),
    ...(body === undefined ? {} : { requestBody: { required: true, content: body } }),
    responses: { ...responses, default: problemResponse },
  };
}

const problemResponse = {
  description: 'The error, with the field, the expected value and a hint',
  content: { 'application/problem+json': { schema: { $ref: '#/components/schemas/Problem' } } },
};

const jobParameter = z.object({ id: z.string().describe('a job ID, or `last` for the newest job') });

function listParameters(path: string, { pathParameters, query, headers }: Route): object[] {
  return [
    ...toParameters(path.includes('{id}') ? jobParameter : undefined, 'path'),
    ...toParameters(pathParameters, 'path'),
    ...toParameters(query, 'query'),
    ...toParameters(headers, 'header'),
  ];
}

function toParameters(schema: z.ZodType | undefined, place: 'path' | 'query' | 'header'): object[] {
  if (schema === undefined) return [];
  const { properties = {}, required = [] } = toSchema(schema);
  return Object.entries(properties).map(([name, property]) => ({
    name,
    in: place,
    required: required.includes(name),
    schema: property,
  }));
}
