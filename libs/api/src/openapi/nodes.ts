import { z } from 'zod';
import { type Routes, json } from './parts.js';

const byNode = z.object({ node: z.string().describe('name or ID of a node') });

/** Routes for the nodes and their maintenance. */
export const nodeRoutes: Routes = {
  'GET /v1/nodes': {
    id: 'listNodes',
    summary: 'List the nodes with their labels and load.',
    responses: { 200: json('the nodes', 'Nodes') },
  },
  'POST /v1/nodes/{node}/drain': {
    id: 'drainNode',
    pathParameters: byNode,
    summary:
      'Stop new work on a node. It finishes its running parts, and stays drained after a restart. Commands that run once ' +
      'and name the node still run there. The request can be repeated.',
    responses: { 200: json('the drained node', 'DrainedNode') },
  },
  'POST /v1/nodes/{node}/resume': {
    id: 'resumeNode',
    pathParameters: byNode,
    summary: 'Allow new work on a drained node. The request can be repeated.',
    responses: { 200: json('the node', 'DrainedNode') },
  },
};
