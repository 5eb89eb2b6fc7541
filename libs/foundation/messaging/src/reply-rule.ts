import { formatInbox, parseSender } from '@das/contracts';

/**
 * Returns whether a service may send the reply to a request on `subject` to `replyTo`. The sender chooses `replyTo`. Without this rule, it
 * could make the service deliver a message to any subject. If the server does not verify senders, clients may use any inbox.
 */
export function mayReplyTo(subject: string, replyTo: string, isVerified: boolean): boolean {
  if (!isVerified) return !replyTo.startsWith('das.v1.');
  const sender = parseSender(subject);
  return (['node', 'client'] as const).some((kind) => replyTo.startsWith(`${formatInbox(kind, sender)}.`));
}

/** Returns whether a subject is an inbox that belongs to no credential. Only a client with the cluster's token can subscribe to it. */
export const isTokenInbox = (subject: string): boolean => /^_INBOX\.(?!(node|client)\.)/.test(subject);
