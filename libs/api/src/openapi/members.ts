import { type Routes, json, schemaRef } from './parts.js';

/** Routes for members and gossip keys. */
export const memberRoutes: Routes = {
  'GET /v1/members': {
    id: 'listMembers',
    summary:
      'List the members that this node knows from the gossip protocol. Dead and left members are listed for ten minutes.',
    responses: { 200: json('the members', 'Members') },
  },
  'GET /v1/gossip/keys': {
    id: 'listGossipKeys',
    summary: 'List the fingerprints of the gossip keys of each available member.',
    responses: { 200: json('the keys by node', 'GossipKeys') },
  },
  'POST /v1/gossip/keys': {
    id: 'changeGossipKeys',
    summary:
      'Perform one step of a key rotation on all available members: install, use or remove. If a node failed, `complete` ' +
      'is false and the response names the node.',
    body: { 'application/json': { schema: schemaRef('GossipKeyChange') } },
    responses: { 200: json('the result on each node', 'GossipKeys') },
  },
};
