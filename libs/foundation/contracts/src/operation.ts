import type { z } from 'zod';
import { type Access, type MessageAccess, completeAccess, hasRole } from './access/senders.js';
import type { NodeRole } from './values/node-credential.js';

/* On the bus, the name of the sender follows each subject of this file: `das.v1.store.commit-part.node-3`. */

/**
 * A request with one reply. `subject` may contain `{node}`, the name of the node that receives the request. With `queue: true`, the service
 * on any node can reply. Otherwise, only the service on the node `{node}` replies.
 * If no reply arrives, callers repeat the request with the same content. Therefore every handler must be idempotent.
 * Requests and replies can also contain raw bytes after the JSON. The schemas do not describe these bytes.
 */
export interface Operation<Request, Reply> {
  readonly kind: 'operation';
  readonly name: string;
  readonly subject: string;
  /** Set if `queue` is true: a second subject, on which only the service on the node `{node}` replies. */
  readonly near?: string;
  readonly queue: boolean;
  readonly request: z.ZodType<Request>;
  readonly reply: z.ZodType<Reply>;
  readonly access: MessageAccess<Request>;
}

/**
 * A message to all subscribers. If `subject` contains `{node}`, only the services of that node receive it. An announcement is delivered at
 * most once, so receivers also poll.
 */
export interface Announcement<Body> {
  readonly kind: 'announcement';
  readonly name: string;
  readonly subject: string;
  readonly body: z.ZodType<Body>;
  readonly access: MessageAccess<Body>;
  /** Returns the value of `{key}` in the subject. */
  getKey?(body: Body): string;
}

const prefix = 'das.v1';
/** The roles that handle the requests of an area. */
const receivers: Readonly<Record<string, NodeRole>> = {
  store: 'authority',
  objects: 'authority',
  authority: 'authority',
};

/**
 * Defines a request that one instance of the service handles, on any node (`das.v1.<area>.<verb>`). Callers can also address the instance
 * on a given node (`das.v1.<area>.<node>.<verb>`).
 */
export function defineOperation<Request, Reply>(
  name: `${string}.${string}`,
  request: z.ZodType<Request>,
  reply: z.ZodType<Reply>,
  declared: Access<NoInfer<Request>> = {},
): Operation<Request, Reply> {
  const access = completeAccess(declared, receivers[name.slice(0, name.indexOf('.'))]);
  const near = `${prefix}.${name.replace('.', '.{node}.')}`;
  return { kind: 'operation', name, subject: `${prefix}.${name}`, near, queue: true, request, reply, access };
}

/** Defines a request that only the service on the given node handles (`das.v1.<area>.<node>.<verb>`). */
export function defineNodeOperation<Request, Reply>(
  area: string,
  verb: string,
  request: z.ZodType<Request>,
  reply: z.ZodType<Reply>,
  declared: Access<NoInfer<Request>> = {},
): Operation<Request, Reply> {
  const name = `${area}.${verb}`;
  const access = completeAccess(declared, receivers[area]);
  return { kind: 'operation', name, subject: `${prefix}.${area}.{node}.${verb}`, queue: false, request, reply, access };
}

/** Defines an announcement that subscribers on all nodes receive (`das.v1.<area>.<fact>`). */
export function defineAnnouncement<Body>(
  name: `${string}.${string}`,
  body: z.ZodType<Body>,
  declared: Access<NoInfer<Body>> = {},
): Announcement<Body> {
  return { kind: 'announcement', name, subject: `${prefix}.${name}`, body, access: completeAccess(declared) };
}

/**
 * Defines an announcement that only the services of the given node receive (`das.v1.<area>.<node>.<fact>`). If all nodes received such
 * messages, the traffic of an idle cluster would grow with the square of its size.
 */
export function defineNodeAnnouncement<Body>(
  area: string,
  fact: string,
  body: z.ZodType<Body>,
  declared: Access<NoInfer<Body>> = {},
): Announcement<Body> {
  const name = `${area}.${fact}`;
  return {
    kind: 'announcement',
    name,
    subject: `${prefix}.${area}.{node}.${fact}`,
    body,
    access: completeAccess(declared),
  };
}

/**
 * Defines an announcement about one job or lock (`das.v1.<area>.<fact>.of.<key>`). A service subscribes to the keys that concern it, so
 * its traffic does not grow with the work of other nodes. Without `of`, the subject would also match the permission to send a request.
 */
export function defineKeyedAnnouncement<Body>(
  name: `${string}.${string}`,
  body: z.ZodType<Body>,
  getKey: (body: NoInfer<Body>) => string,
  declared: Access<NoInfer<Body>> = {},
): Announcement<Body> {
  return { ...defineAnnouncement(name, body, declared), subject: `${prefix}.${name}.of.{key}`, getKey };
}

/** Inserts a key into a subject. The default matches all keys. A dot in the name of a lock would begin a new element. */
export const insertKey = (subject: string, key = '*'): string => subject.replace('{key}', key.replaceAll('.', '_'));

/** Inserts the name of the node into a subject. Names contain no dots and no wildcards, so the result addresses exactly one node. */
export function insertNode(subject: string, node: string): string {
  return subject.replace(/\{(node|address)\}/, node);
}

/** Returns the last element of the subject of a message, which is the name of its sender. */
export const parseSender = (subject: string): string => subject.slice(subject.lastIndexOf('.') + 1);

/** Returns the prefix of the subjects on which a node or a client receives replies. */
export const formatInbox = (kind: 'node' | 'client', name: string): string => `_INBOX.${kind}.${name}`;

/** Returns the subject for the reply to a request to one node. A worker may use only the subjects that end in its own name. */
export const formatReplySubject = (sender: string, request: string, receiver: string): string =>
  `${formatInbox('node', sender)}.${request}.from.${receiver}`;

/** Returns the receiver in `das.v1.<area>.<node>.<verb>.<sender>`, or undefined if any node can reply. */
export const parseReceiver = (subject: string): string | undefined => {
  const elements = subject.split('.');
  return elements.length === 6 ? elements[3] : undefined;
};

/**
 * Returns the last element of the subject to which the node `self` subscribes: `*` for all senders, or `self`. Returns undefined if its
 * role does not receive the message. A worker also receives its own announcements.
 */
export function findSenderFilter(
  { kind, access }: Operation<unknown, unknown> | Announcement<unknown>,
  role: NodeRole,
  self: string,
): string | undefined {
  if (hasRole(role, access.to)) return '*';
  return kind === 'announcement' && access.from === 'worker' ? self : undefined;
}

/** Types of the messages of an operation or announcement. */
export type RequestOf<O> = O extends { readonly request: z.ZodType<infer Request> } ? Request : never;
export type ReplyOf<O> = O extends { readonly reply: z.ZodType<infer Reply> } ? Reply : never;
export type BodyOf<A> = A extends { readonly body: z.ZodType<infer Body> } ? Body : never;
