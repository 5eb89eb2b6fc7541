import { Fault, type RequestOf, api, createToken, listTokens, revokeToken, revokeTokenKey } from '@das/contracts';
import type { ServiceBus } from '@das/messaging';
import { BUS, CredentialFile, computePin, generateToken } from '@das/platform';
import { StoreClient } from '@das/store-client';
import { Controller, Header, Inject, Req } from '@nestjs/common';
import type { Request } from 'express';
import { Serves } from '../operations/serves.js';
import { askAuthority } from '../shared/ask-authority.js';
import { getCaller, requireTokenHash } from '../shared/caller.js';
import { TokensService } from './tokens.service.js';

/** Creates, lists and revokes the tokens of users. */
@Controller()
export class TokensController {
  constructor(
    @Inject(BUS) private readonly bus: ServiceBus,
    private readonly store: StoreClient,
    private readonly tokens: TokensService,
    private readonly credential: CredentialFile,
  ) {}

  @Serves(api.createToken)
  @Header('Cache-Control', 'no-store')
  async create(wanted: RequestOf<typeof api.createToken>, @Req() request: Request) {
    const caller = getCaller(request);
    const { id, hash, text } = generateToken();
    const { token } = (await this.store.ask(createToken, { ...wanted, id, hash, tokenHash: requireTokenHash(caller) }))
      .body;
    caller.audit({ action: 'token.create', object: id, detail: { user: token.user, scopes: token.scopes } });
    const ca = request.secure ? this.credential.current?.ca : undefined;
    return { ...token, token: ca === undefined ? text : `${text}.${computePin(ca)}` };
  }

  @Serves(api.listTokens)
  async list() {
    return (await this.store.ask(listTokens, {})).body;
  }

  @Serves(api.revokeToken)
  async revoke({ tokenId: id }: RequestOf<typeof api.revokeToken>, @Req() request: Request) {
    const caller = getCaller(request);
    const { token, isFirst } = (await this.store.ask(revokeToken, { id, tokenHash: requireTokenHash(caller) })).body;
    if (token === undefined)
      throw new Fault('TOKEN_NOT_FOUND', `the token ${id} does not exist`, { hint: 'run das token list' });
    this.tokens.clear();
    if (isFirst) caller.audit({ action: 'token.revoke', object: id, detail: { user: token.user } });
    if (token.natsKey !== undefined && this.credential.current) await askAuthority(this.bus, revokeTokenKey, { id });
    return token;
  }
}
