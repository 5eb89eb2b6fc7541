import {
  type ReplyOf,
  type RequestOf,
  createToken,
  endSessions,
  findSession,
  findToken,
  listTokens,
  redeemTicket,
  revokeToken,
  startSession,
} from '@das/contracts';
import { HandlesRequest } from '@das/messaging';
import { Controller } from '@nestjs/common';
import { SessionsRepository } from './sessions.repository.js';
import { TokensRepository } from './tokens.repository.js';

/** Handles the requests that manage tokens and sessions. */
@Controller()
export class AccessController {
  constructor(
    private readonly tokens: TokensRepository,
    private readonly sessions: SessionsRepository,
  ) {}

  @HandlesRequest(findToken)
  findToken(request: RequestOf<typeof findToken>): Promise<ReplyOf<typeof findToken>> {
    return this.tokens.findToken(request);
  }

  @HandlesRequest(createToken)
  createToken(request: RequestOf<typeof createToken>): Promise<ReplyOf<typeof createToken>> {
    return this.tokens.createToken(request);
  }

  @HandlesRequest(listTokens)
  listTokens(): Promise<ReplyOf<typeof listTokens>> {
    return this.tokens.listTokens();
  }

  @HandlesRequest(revokeToken)
  revokeToken(request: RequestOf<typeof revokeToken>): Promise<ReplyOf<typeof revokeToken>> {
    return this.tokens.revokeToken(request);
  }

  @HandlesRequest(findSession)
  findSession(request: RequestOf<typeof findSession>): Promise<ReplyOf<typeof findSession>> {
    return this.sessions.findSession(request);
  }

  @HandlesRequest(startSession)
  startSession(request: RequestOf<typeof startSession>): Promise<ReplyOf<typeof startSession>> {
    return this.sessions.startSession(request);
  }

  @HandlesRequest(redeemTicket)
  redeemTicket(request: RequestOf<typeof redeemTicket>): Promise<ReplyOf<typeof redeemTicket>> {
    return this.sessions.redeemTicket(request);
  }

  @HandlesRequest(endSessions)
  endSessions(request: RequestOf<typeof endSessions>): Promise<ReplyOf<typeof endSessions>> {
    return this.sessions.endSessions(request);
  }
}
