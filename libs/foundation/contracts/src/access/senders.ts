import type { JobId, NodeId, PartId } from '@das/kernel';
import { type NodeRole, nodeRoleSchema } from '../values/node-credential.js';

/**
 * The rights that the body of a message claims for its sender. The bus checks `node` for every sender. The store checks the other fields if
 * the sender is a worker.
 */
export interface Claim {
  /** The sender is this node. */
  readonly node?: NodeId | undefined;
  /** This attempt was assigned to the sender. */
  readonly attempt?: { job: JobId; generation: number; part: PartId; attempt: number } | undefined;
  /** The sender has an attempt of an open part of this job. */
  readonly runs?: JobId | undefined;
  /** For `runs`: an item of that part, if the body names one. The store then need not search all open parts. */
  readonly item?: number | undefined;
  /** The sender has or had an attempt of this job. */
  readonly ran?: JobId | undefined;
  /** This job exists, and has not ended more than a minute ago. */
  readonly recent?: JobId | undefined;
  /** The sender has or had an attempt of a running job that uses the object or the code with this digest. */
  readonly uses?: string | undefined;
  /** The body uses a feature that only control nodes may use. */
  readonly needsControl?: boolean;
}

/** Returns the claims of a body. It is a method, so that a message with a specific body is also a message with an unknown body. */
type ListClaims<Body> = { list(body: Body): Claim | readonly Claim[] }['list'];

/**
 * Who may send and receive a message. A role includes the roles with more rights. A message that workers may send must state its `claims`,
 * or give the reason why it has none in `unchecked`.
 */
export type Access<Body> = {
  /** Default: `authority` for requests in the areas `store`, `objects` and `authority`, otherwise `control`. */
  readonly to?: NodeRole;
} & (
  | { readonly from?: Exclude<NodeRole, 'worker'> | 'client'; readonly claims?: ListClaims<Body> }
  | { readonly from: 'worker'; readonly claims: ListClaims<Body> }
  | { readonly from: 'worker'; readonly unchecked: string; readonly claims?: undefined }
);

/** An {@link Access} with its defaults. Only clients may send a message with `from: 'client'`, so that no node can act as a user. */
export interface MessageAccess<Body> {
  readonly from: NodeRole | 'client';
  readonly to: NodeRole;
  listClaims(body: Body): readonly Claim[];
}

/** Fills in the defaults of a declaration. */
export function completeAccess<Body>(access: Access<Body>, receiver: NodeRole = 'control'): MessageAccess<Body> {
  const { from = 'control', to = receiver, claims } = access;
  return { from, to, listClaims: (body) => [claims?.(body) ?? []].flat() };
}

/** Returns whether a role has all rights of the role `needed`. */
export const hasRole = (role: NodeRole, needed: NodeRole): boolean =>
  nodeRoleSchema.options.indexOf(role) >= nodeRoleSchema.options.indexOf(needed);

/** The access of a message in which any node reports about itself. */
export const aboutSender = {
  from: 'worker',
  claims: ({ node }: { readonly node: NodeId }): Claim => ({ node }),
} as const;
