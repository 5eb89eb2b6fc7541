import { Controller, Inject, Res } from '@nestjs/common';
import { type RequestOf, type SessionView, type SignedIn, api, hasScope } from '@das/contracts';
import type { Clock, NodeId } from '@das/kernel';
import { CLOCK, LOGGER, type Logger, NODE_ID, writeAudit } from '@das/platform';
import type { Response } from 'express';
import { SessionKeys } from './session-keys.js';
import { Sessions, getTokenId } from './sessions.js';
import type { SessionResponse } from './auth.guard.js';
import { getCaller, requireScope } from '../shared/caller.js';
import { Logins } from '../shared/logins.js';
import { Tokens } from './tokens.js';
import { Serves } from '../operations/serves.js';
import { routes } from '../operations/openapi.js';

/** Signs browsers in and out. A session consists of a cookie that scripts cannot read, and a secret that the page stores. */
@Controller()
export class SessionController {
  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(NODE_ID) private readonly node: NodeId,
    @Inject(LOGGER) private readonly log: Logger,
    private readonly tokens: Tokens,
    private readonly logins: Logins,
    private readonly keys: SessionKeys,
    private readonly sessions: Sessions,
  ) {}

  @Serves(api.signIn)
  async signIn(given: RequestOf<typeof api.signIn>, @Res({ passthrough: true }) response: Response): Promise<SignedIn> {
    const { identity, session } = await this.logins.count(response, this.open(given));
    writeAudit(this.log, { ...identity, address: response.req.ip }, { action: 'session.start' });
    this.setCookie(response, this.keys.sign('cookie', session), session.until - this.clock.now());
    return { secret: this.keys.sign('secret', session) };
  }

  @Serves(api.signOut)
  async signOut(_: object, @Res({ passthrough: true }) response: SessionResponse): Promise<void> {
    if (response.locals.session !== undefined) await this.sessions.end(response.locals.session);
    getCaller(response.req).audit({ action: 'session.end' });
    this.setCookie(response, '', 0);
  }

  /** Returns the node that serves the page, and a ticket. The ticket continues the session of the request, or opens a new one. */
  @Serves(api.getSession)
  getSession(_: object, @Res({ passthrough: true }) response: SessionResponse): SessionView {
    response.set('Cache-Control', 'no-store');
    const { user, tokenId, scopes, expiresAt } = getCaller(response.req);
    const ticket = this.sessions.createTicket(response.locals.session ?? this.sessions.start(tokenId));
    const requests = routes.filter(({ scope }) => scope === 'open' || hasScope(scopes, scope)).map(({ http }) => http);
    return { node: this.node, cluster: this.keys.cluster, user, tokenId, scopes, expiresAt, ticket, requests };
  }

  /** @throws Fault UNAUTHORIZED if the token or the ticket is not valid; SCOPE_MISSING if the token cannot read. */
  private async open(given: RequestOf<typeof api.signIn>) {
    if ('ticket' in given) {
      const session = await this.sessions.redeem(given.ticket);
      return { identity: await this.tokens.checkId(getTokenId(session)), session };
    }
    const identity = await this.tokens.checkText(given.token);
    requireScope(identity, 'read', 'the web page');
    return { identity, session: this.sessions.start(identity.tokenId) };
  }

  private setCookie(response: Response, value: string, maxAge: number): void {
    const secure = response.req.secure || response.req.get('x-forwarded-proto') === 'https';
    // Cookies do not distinguish ports. With one name, a sign-in would replace the cookie of another node on the same machine.
    const name = `das_${this.keys.cluster}_${this.node}`;
    response.cookie(name, value, { httpOnly: true, sameSite: 'strict', path: '/', maxAge, secure });
  }
}
