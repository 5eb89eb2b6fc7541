import * as api from '../api/table.js';
import {
  type Announcement,
  type Operation,
  findSenderFilter,
  formatInbox,
  formatReplySubject,
  insertKey,
  insertNode,
} from '../operation.js';
import type { NodeRole } from '../values/node-credential.js';
import { hasRole } from '../access/senders.js';
import * as messages from './messages.js';

type Message = Operation<unknown, unknown> | Announcement<unknown>;

/** The subjects on which a role may send and receive. */
export interface Permissions {
  readonly publish: string[];
  readonly subscribe: string[];
}

/** The NATS server replaces this text with the name in the credential. */
const self = '{{name()}}';

/** Returns whether an export of this library is an operation or an announcement. */
export const isMessage = (value: unknown): value is Message =>
  typeof value === 'object' && value !== null && 'subject' in value && 'access' in value;

/** Returns all operations and announcements. `*` stands for the service in the requests that every service handles. */
export function listMessages(): Message[] {
  const offered = Object.values(api).map((operation) => ('bus' in operation ? operation.bus : undefined));
  const ofServices = [messages.defineHealth('*'), messages.defineRecentLog('*')];
  return [...Object.values<unknown>(messages), ...offered, ...ofServices].filter(isMessage);
}

/** Returns the permissions of a role as templates for the NATS server. */
export function listPermissions(role: NodeRole | 'client'): Permissions {
  const all = listMessages();
  const sort = (subjects: string[]): string[] => [...new Set(subjects)].sort();
  if (role === 'client') {
    const publish = all.filter(({ access }) => access.from === 'client').map(({ subject }) => `${subject}.${self}`);
    return { publish: sort(publish), subscribe: [`${formatInbox('client', self)}.>`] };
  }
  const replies = role === 'worker' ? formatReplySubject('*', '*', self) : '_INBOX.>';
  return {
    publish: sort([replies, ...all.flatMap((message) => listSent(message, role))]),
    subscribe: sort([`${formatInbox('node', self)}.>`, ...all.flatMap((message) => listReceived(message, role))]),
  };
}

/** The address in the subject of a gossip frame is not known when the credential is issued. */
const listSubjects = (message: Message): string[] =>
  [message.subject, ...('near' in message && message.near !== undefined ? [message.near] : [])].map((subject) =>
    insertKey(subject).replace('{address}', '*'),
  );

function listSent(message: Message, role: NodeRole): string[] {
  const { from, to } = message.access;
  if (from === 'client' || !hasRole(role, from)) return [];
  // A worker never addresses another worker by its name.
  const receiver = role === 'worker' && to === 'worker' ? self : '*';
  return listSubjects(message).map((subject) => `${insertNode(subject, receiver)}.${self}`);
}

function listReceived(message: Message, role: NodeRole): string[] {
  const sender = findSenderFilter(message, role, self);
  return sender === undefined ? [] : listSubjects(message).map((subject) => `${insertNode(subject, self)}.${sender}`);
}
