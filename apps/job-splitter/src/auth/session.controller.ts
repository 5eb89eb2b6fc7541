import { Controller, Inject, Res } from '@nestjs/common';
import { type RequestOf, type SessionView, type SignedIn, api, hasScope } from '@das/contracts';
import type { NodeId } from '@das/kernel';
import { LOGGER, type Logger, NODE_ID, writeAudit } from '@das/platform';
import type { Response } from 'express';
import { clearCookie, setCookie } from './session-cookie.js';
import { SessionsService } from './sessions.service.js';
import type { SessionResponse } from './auth.guard.js';
import { getCaller, requireTokenHash, requireScope } from '../shared/caller.js';
import { LoginsService } from '../shared/logins.service.js';
import { TokensService } from './tokens.service.js';
import { Serves } from '../operations/serves.js';
import { routes } from '../operations/openapi.js';

/** Signs browsers in and out. A session consists of a cookie that scripts cannot read, and a secret that the page stores. */
@Controller()
export class SessionController {
  constructor(
    @Inject(NODE_ID) private readonly node: NodeId,
    @Inject(LOGGER) private readonly log: Logger,
    private readonly tokens: TokensService,
    private readonly logins: LoginsService,
    private readonly sessions: SessionsService,
  ) {}

  @Serves(api.signIn)
  async signIn(given: RequestOf<typeof api.signIn>, @Res({ passthrough: true }) response: Response): Promise<SignedIn> {
    const { identity, session } = await this.logins.count(response, this.open(given));
    writeAudit(this.log, { ...identity, address: response.req.ip }, { action: 'session.start' });
    clearCookie(response);
    setCookie(response, session);
    return { secret: session.secret };
  }

  @Serves(api.signOut)
  async signOut(_: object, @Res({ passthrough: true }) response: SessionResponse): Promise<void> {
    if (response.locals.session !== undefined) await this.sessions.end(response.locals.session);
    getCaller(response.req).audit({ action: 'session.end' });
    clearCookie(response);
  }

  @Serves(api.createTicket)
  async createTicket(_: object, @Res({ passthrough: true }) response: Response) {
    return { ticket: await this.sessions.createTicket(requireTokenHash(getCaller(response.req))) };
  }

  @Serves(api.getSession)
  getSession(_: object, @Res({ passthrough: true }) response: SessionResponse): SessionView {
    response.set('Cache-Control', 'no-store');
    const { user, tokenId, scopes, expiresAt } = getCaller(response.req);
    const requests = routes.filter(({ scope }) => scope === 'open' || hasScope(scopes, scope)).map(({ http }) => http);
    return { node: this.node, user, tokenId, scopes, expiresAt, requests };
  }

  /** @throws Fault UNAUTHORIZED if the token or the ticket is not valid; SCOPE_MISSING if the token cannot read. */
  private async open(given: RequestOf<typeof api.signIn>) {
    if ('ticket' in given) {
      const session = await this.sessions.start(given);
      return { identity: await this.tokens.checkId(session.tokenId), session };
    }
    const identity = await this.tokens.checkText(given.token);
    requireScope(identity, 'read', 'the web page');
    return { identity, session: await this.sessions.start(identity) };
  }
}
