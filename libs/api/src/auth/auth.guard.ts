import { type CanActivate, type ExecutionContext, Inject, Injectable } from '@nestjs/common';
import { type ApiOperation, Fault } from '@das/contracts';
import type { Clock } from '@das/kernel';
import { CLOCK } from '@das/platform';
import type { Request, Response } from 'express';
import { Reflector } from '@nestjs/core';
import type { Credential } from './session-keys.js';
import { Sessions } from './sessions.js';
import { TokenCheck } from './token-check.js';
import { OPERATION } from '../operations/serves.js';

/** Name of the header and of the query parameter that contain the secret of a session. */
const secretName = 'das-session';

/** Interval at which the session of a response that is still open is checked again (ms). */
const recheckMs = 5_000;

/** With these headers, pages of other origins cannot include a response, and browsers do not guess that it is a script. */
const isolation = { 'Cross-Origin-Resource-Policy': 'same-origin', 'X-Content-Type-Options': 'nosniff' };

/** A response with the session of its request. A request with the token has no session. */
export type SessionResponse = Response<unknown, { session?: Credential }>;

/**
 * Rejects REST requests that have neither the cluster's token nor a session. The guard is global, so a route is open only if its operation
 * has the scope `open`.
 */
@Injectable()
export class AuthGuard implements CanActivate {
  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly reflector: Reflector,
    private readonly tokens: TokenCheck,
    private readonly sessions: Sessions,
  ) {}

  /**
   * Accepts a request that has valid credentials or needs none.
   * @throws Fault UNAUTHORIZED for any other request; the faults of the store if a session cannot be checked.
   */
  async canActivate(context: ExecutionContext): Promise<boolean> {
    // The broker and the gRPC server authenticate their clients when they connect.
    if (context.getType() === 'rpc') return true;
    const request = context.switchToHttp().getRequest<Request>();
    const response = context.switchToHttp().getResponse<SessionResponse>().set(isolation);
    const operation = this.reflector.get<ApiOperation | undefined>(OPERATION, context.getHandler());
    if (operation?.scope !== 'open' && !this.hasToken(request.headers.authorization))
      response.locals.session = await this.requireSession(request, response);
    return true;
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
