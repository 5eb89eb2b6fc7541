import { sessionLimits } from '@das/contracts';
import { hashToken } from '@das/platform';
import type { Request, Response } from 'express';
import type { Session } from './sessions.service.js';

/** Name of the header and of the query parameter that contain the secret of a session. */
const secretName = 'das-session';

/** Cookies do not distinguish ports. With one name, a sign-in would replace the cookie of another node on the same machine. */
const getCookieName = (secret: string): string => `das_${hashToken(secret).slice(0, 8)}`;

/**
 * Returns the session that a request claims. The cookie alone is not enough, because browsers send it to all ports of a host, and with
 * requests of other pages. Only a page of this origin knows the secret.
 */
export function readSession(request: Request, access: 'read' | 'write'): Session | undefined {
  const secret = request.get(secretName) ?? (access === 'read' ? takeSecretFromQuery(request) : '');
  const prefix = `${getCookieName(secret)}=`;
  const found = request.headers.cookie?.split(/; */).find((cookie) => cookie.startsWith(prefix));
  return found === undefined ? undefined : { secret, cookie: found.slice(prefix.length) };
}

/** Sets the cookie of a session. */
export function setCookie(response: Response, { cookie, secret }: Session, maxAge = sessionLimits.sessionMs): void {
  const secure = response.req.secure || response.req.get('x-forwarded-proto') === 'https';
  response.cookie(getCookieName(secret), cookie, { httpOnly: true, sameSite: 'strict', path: '/', maxAge, secure });
}

/** Deletes the cookie of the session that the request claims. */
export function clearCookie(response: Response): void {
  const session = readSession(response.req, 'write');
  if (session) setCookie(response, { ...session, cookie: '' }, 0);
}

/** Returns the secret in the query, and hides it from the routes. Event streams and links cannot send headers, so they use the query. */
function takeSecretFromQuery(request: Request): string {
  const { [secretName]: secret, ...query } = request.query;
  // Express defines `query` as a getter, so an assignment would fail.
  Object.defineProperty(request, 'query', { value: query });
  return typeof secret === 'string' ? secret : '';
}
