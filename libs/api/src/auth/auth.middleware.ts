import { Inject, Injectable, type NestMiddleware } from '@nestjs/common';
import { Fault } from '@das/contracts';
import type { Clock } from '@das/kernel';
import { CLOCK } from '@das/platform';
import type { NextFunction, Request, Response } from 'express';
import type { Credential } from './session-keys.js';
import { Sessions } from './sessions.js';
import { TokenCheck } from './token-check.js';

/**
 * The requests that need no credentials: health checks, the files of the web page, and signing in. The middleware tests the original URL,
 * so that URL rewriting cannot bypass authentication.
 */
const open = /^(?:GET|HEAD) \/(?:health\/(?:live|ready)|assets\/[\w.-]+)?(?:\?|$)|^POST \/v1\/session(?:\?|$)/;

/** Name of the header and of the query parameter that contain the secret of a session. */
const secretName = 'das-session';

/** Interval at which the session of a response that is still open is checked again (ms). */
const recheckMs = 5_000;

/** With these headers, pages of other origins cannot include a response, and browsers do not guess that it is a script. */
const isolation = { 'Cross-Origin-Resource-Policy': 'same-origin', 'X-Content-Type-Options': 'nosniff' };

/** A response with the session of its request. A request with the token has no session. */
export type SessionResponse = Response<unknown, { session?: Credential }>;

/**
 * Rejects requests that have neither the cluster's token nor a session. This happens before routing, so that the responses do not reveal
 * which routes exist.
 */
@Injectable()
export class AuthMiddleware implements NestMiddleware {
  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly tokens: TokenCheck,
    private readonly sessions: Sessions,
  ) {}

  /**
   * Passes on a request that has valid credentials or needs none.
   * @throws Fault UNAUTHORIZED for any other request; the faults of the store if a session cannot be checked.
   */
  async use(request: Request, response: SessionResponse, next: NextFunction): Promise<void> {
    const { originalUrl, method, headers } = request;
    response.set(isolation);
    if (!open.test(`${method} ${originalUrl}`) && !this.hasToken(headers.authorization))
      response.locals.session = await this.requireSession(request, response);
    next();
  }

  private hasToken(header: string | undefined): boolean {
    const given = /^Bearer +(\S+)$/i.exec(header ?? '')?.[1];
    return given !== undefined && this.tokens.isToken(given);
  }

  /**
   * Returns the session of a request. The cookie alone is not enough, because browsers send it to all ports of a host, and with requests of
   * other pages. Only a page of this origin knows the secret.
   */
  private async requireSession(request: Request, response: Response): Promise<Credential> {
    const access = request.method === 'GET' || request.method === 'HEAD' ? 'read' : 'write';
    const secret = request.get(secretName) ?? (access === 'read' ? takeSecretFromQuery(request) : '');
    const session = this.sessions.find(secret, request.headers.cookie ?? '');
    if (session === undefined || !(await this.sessions.isActive(session, access)))
      throw createUnauthorizedFault(request.headers.authorization);
    if (!response.destroyed) this.closeWithSession(response, session);
    return session;
  }

  /** Closes a response when its session ends. Otherwise an event stream would continue after the sign-out. */
  private closeWithSession(response: Response, session: Credential): void {
    const check = async (): Promise<void> => {
      if (!(await this.sessions.isActive(session, 'read').catch(() => false))) response.destroy();
    };
    response.once(
      'close',
      this.clock.callEvery(recheckMs, () => void check()),
    );
  }
}

/** Returns the secret in the query, and hides it from the routes. Event streams and links cannot send headers, so they use the query. */
function takeSecretFromQuery(request: Request): string {
  const { [secretName]: secret, ...query } = request.query;
  // Express defines `query` as a getter, so an assignment would fail.
  Object.defineProperty(request, 'query', { value: query });
  return typeof secret === 'string' ? secret : '';
}

function createUnauthorizedFault(given: string | undefined): Fault {
  const what =
    given === undefined
      ? 'the request has no cluster token'
      : 'the token in the request is not the token of this cluster';
  return new Fault('UNAUTHORIZED', what, {
    field: 'Authorization',
    expected: 'Bearer <token>',
    hint: 'run das up to see which file contains the token',
  });
}
