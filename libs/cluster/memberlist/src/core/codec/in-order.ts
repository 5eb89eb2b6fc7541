import type { Message } from './message.js';

/**
 * Returns the messages of one datagram in processing order. `alive` messages come first. They announce members, and the other messages may
 * refer to these members.
 */
export function sortMessages(messages: readonly Message[]): readonly Message[] {
  if (messages.length < 2) return messages;
  const alive = messages.filter((message) => message.kind === 'alive');
  return alive.length === 0 ? messages : [...alive, ...messages.filter((message) => message.kind !== 'alive')];
}
