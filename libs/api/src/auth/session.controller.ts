import { Controller, Inject, Res } from '@nestjs/common';
import { Fault, type RequestOf, type SessionView, type SignedIn, api } from '@das/contracts';
import type { Clock, NodeId } from '@das/kernel';
import { CLOCK, NODE_ID } from '@das/platform';
import type { Response } from 'express';
import { type Credential, SessionKeys } from './session-keys.js';
import { Sessions } from './sessions.js';
import type { SessionResponse } from './auth.guard.js';
import { TokenCheck } from './token-check.js';
import { Serves } from '../operations/serves.js';
import { routes } from '../operations/openapi.js';

/**
 * The requests that this node supports, for example `GET /v1/jobs/{id}`. The web page uses this list to check whether it can send a
 * request.
 */
const requests = routes.map(({ http }) => http);

/** Signs browsers in and out. A session consists of a cookie that scripts cannot read, and a secret that the page stores. */
@Controller()
export class SessionController {
  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(NODE_ID) private readonly node: NodeId,
    private readonly tokens: TokenCheck,
    private readonly keys: SessionKeys,
    private readonly sessions: Sessions,
  ) {}

  @Serves(api.signIn)
  async signIn(given: RequestOf<typeof api.signIn>, @Res({ passthrough: true }) response: Response): Promise<SignedIn> {
    const session = 'token' in given ? this.start(given.token) : await this.sessions.redeem(given.ticket);
    this.setCookie(response, this.keys.sign('cookie', session), session.until - this.clock.now());
    return { secret: this.keys.sign('secret', session) };
  }

  @Serves(api.signOut)
  async signOut(_: object, @Res({ passthrough: true }) response: SessionResponse): Promise<void> {
    if (response.locals.session !== undefined) await this.sessions.end(response.locals.session);
    this.setCookie(response, '', 0);
  }

  /** Returns the node that serves the page, and a ticket. The ticket continues the session of the request, or opens a new one. */
  @Serves(api.getSession)
  getSession(_: object, @Res({ passthrough: true }) response: SessionResponse): SessionView {
    response.set('Cache-Control', 'no-store');
    const ticket = this.sessions.createTicket(response.locals.session);
    return {
      user: 'admin',
      tokenId: 'cluster',
      scopes: ['admin'],
      node: this.node,
      cluster: this.keys.cluster,
      ticket,
      requests,
    };
  }

  /** Starts a session. @throws Fault UNAUTHORIZED if `token` is not the token of the cluster. */
  private start(token: string): Credential {
    if (this.tokens.isToken(token)) return this.sessions.start();
    throw new Fault('UNAUTHORIZED', 'this is not the token of this cluster', {
      field: 'token',
      hint: '`das up` prints the name of the file that contains the token',
    });
  }

  private setCookie(response: Response, value: string, maxAge: number): void {
    const secure = response.req.secure || response.req.get('x-forwarded-proto') === 'https';
    // Cookies do not distinguish ports. With one name, a sign-in would replace the cookie of another node on the same machine.
    const name = `das_${this.keys.cluster}_${this.node}`;
    response.cookie(name, value, { httpOnly: true, sameSite: 'strict', path: '/', maxAge, secure });
  }
}
