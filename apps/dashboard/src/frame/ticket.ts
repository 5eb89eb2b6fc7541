import { describeError, signIn } from '../api.js';

/**
 * Signs in with the ticket in the address (`#ticket=…&to=/jobs/j-1`), and removes the ticket from the address at once, so that the ticket
 * does not stay in the history. Returns the error if the ticket is not valid, and undefined if the address has no ticket.
 */
export async function takeTicket(): Promise<string | undefined> {
  const values = new URLSearchParams(window.location.hash.slice(1));
  const ticket = values.get('ticket');
  if (ticket === null) return undefined;
  const to = values.get('to') ?? '/';
  window.history.replaceState(null, '', `#${to.startsWith('/') ? to : '/'}`);
  return signIn({ ticket }).then(() => undefined, describeError);
}
