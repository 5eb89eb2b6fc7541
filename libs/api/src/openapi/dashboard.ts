import { z } from 'zod';
import { type Routes, json, schemaRef, text } from './parts.js';
import { historyQuery, itemsQuery, liveQuery, summaryQuery, timelineQuery } from './query.js';

/** Routes of the web page. */
export const dashboardRoutes: Routes = {
  'GET /': {
    id: 'getPage',
    summary: 'Get the web page of the cluster.',
    open: true,
    responses: { 200: text('the page', 'text/html') },
  },
  'GET /assets/{name}': {
    id: 'getAsset',
    summary: 'Get a script, style or font of the web page.',
    pathParameters: z.object({ name: z.string() }),
    open: true,
    responses: { 200: { description: 'the file' } },
  },
  'POST /v1/session': {
    id: 'signIn',
    summary:
      'Sign in with the token of the cluster or a ticket. The session consists of a cookie and a secret. It is valid on every node for at most 12 hours.',
    open: true,
    body: { 'application/json': { schema: schemaRef('SignIn') } },
    responses: { 200: json('signed in', 'SignedIn') },
  },
  'DELETE /v1/session': {
    id: 'signOut',
    summary: 'End the session on all nodes.',
    responses: { 204: { description: 'signed out' } },
  },
  'GET /v1/session': {
    id: 'getSession',
    summary:
      'Get the name of this node, and a ticket. It continues the session of the request on another node. With the token, it opens a new session.',
    responses: { 200: json('the session', 'Session') },
  },
  'GET /v1/live': {
    id: 'watch',
    summary:
      'Stream the state of the cluster as server-sent events. The first event of a subject contains its complete state, and ' +
      'later events contain changes.',
    query: liveQuery,
    responses: {
      200: {
        description: 'the events cluster, change and jobs',
        content: { 'text/event-stream': { schema: schemaRef('LiveEvent') } },
      },
    },
  },
  'POST /v1/scripts/inspect': {
    id: 'inspectScript',
    summary: 'Get the functions that a script defines, or its first syntax error. The script does not run.',
    body: { 'application/json': { schema: schemaRef('InspectionRequest') } },
    responses: { 200: json('the functions or the error', 'ScriptInspection') },
  },
  'GET /v1/job-options': {
    id: 'listJobOptions',
    summary: 'List the options of a job, each with its path in a submission, its flag, unit, group and help text.',
    responses: { 200: text('an object with the list `options`', 'application/json') },
  },
  'GET /v1/jobs/{id}/submission': {
    id: 'getSubmission',
    summary: 'Get the submission of a job, to change it and submit it again. Uploaded items are omitted.',
    responses: { 200: json('the submission', 'Submission') },
  },
  'GET /v1/jobs/{id}/items': {
    id: 'getItems',
    summary: 'Get items of a job, one JSON value on each line.',
    query: itemsQuery,
    responses: { 200: text('the items', 'application/x-ndjson') },
  },
  'GET /v1/jobs/{id}/timeline': {
    id: 'getTimeline',
    summary: 'Get when the attempts of a job used which slots. Above 20,000 attempts, the response contains bins.',
    query: timelineQuery,
    responses: { 200: json('the timeline', 'Timeline') },
  },
  'GET /v1/jobs/{id}/report': {
    id: 'getReport',
    summary: 'Get what the slots did during a job, the speed-up against one slot, and what would make the job faster.',
    responses: { 200: json('the report', 'Report') },
  },
  'GET /v1/history': {
    id: 'getHistory',
    summary: 'Get which jobs used the slots in the last 15 minutes, 3 hours or day.',
    query: historyQuery,
    responses: { 200: json('the history', 'SlotHistory') },
  },
  'GET /v1/jobs/summary': {
    id: 'summarizeJobs',
    summary: 'Get the number of stored jobs by state, and by the hour of their submission.',
    query: summaryQuery,
    responses: { 200: json('the numbers', 'JobsSummary') },
  },
};
