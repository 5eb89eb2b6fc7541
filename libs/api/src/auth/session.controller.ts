import { Controller, Delete, Get, HttpCode, Inject, Post, Req, Res } from '@nestjs/common';
import { Fault, type SessionView, type SignedIn, parseValid, sessionRequestSchema } from '@das/contracts';
import type { Clock, NodeId } from '@das/kernel';
import { CLOCK, NODE_ID } from '@das/platform';
import type { Request, Response } from 'express';
import { readJson } from '../body/body.js';
import { type Credential, SessionKeys } from './session-keys.js';
import { Sessions } from './sessions.js';
import { routes } from '../openapi/routes.js';
import type { SessionResponse } from './auth.middleware.js';
import { TokenCheck } from './token-check.js';

/** Maximum size of a sign-in request in bytes. Such a request has one token. */
const bodyBytesMax = 2_048;

/**
 * The requests that this node supports, for example `GET /v1/jobs/{id}`. The web page uses this list to check whether it can send a
 * request.
 */
const requests = Object.keys(routes);

/** Signs browsers in and out. A session consists of a cookie that scripts cannot read, and a secret that the page stores. */
@Controller('v1/session')
export class SessionController {
  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(NODE_ID) private readonly node: NodeId,
    private readonly tokens: TokenCheck,
    private readonly keys: SessionKeys,
    private readonly sessions: Sessions,
  ) {}

  @Post()
  @HttpCode(200)
  async signIn(@Req() request: Request, @Res({ passthrough: true }) response: Response): Promise<SignedIn> {
    const given = parseValid(sessionRequestSchema, await readJson(request, this.clock, bodyBytesMax), 'the body');
    const session = 'token' in given ? this.start(given.token) : await this.sessions.redeem(given.ticket);
    this.setCookie(response, this.keys.sign('cookie', session), session.until - this.clock.now());
    return { secret: this.keys.sign('secret', session) };
  }

  @Delete()
  @HttpCode(204)
  async signOut(@Res({ passthrough: true }) response: SessionResponse): Promise<void> {
    if (response.locals.session !== undefined) await this.sessions.end(response.locals.session);
    this.setCookie(response, '', 0);
  }

  /** Returns the node that serves the page, and a ticket. The ticket continues the session of the request, or opens a new one. */
  @Get()
  getSession(@Res({ passthrough: true }) response: SessionResponse): SessionView {
    response.set('Cache-Control', 'no-store');
    const ticket = this.sessions.createTicket(response.locals.session);
    return { node: this.node, cluster: this.keys.cluster, ticket, requests };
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
