import { CommonSettings, hashToken, loadTokens } from '@das/platform';
import { Module, type OnModuleInit } from '@nestjs/common';
import { AccessController } from './access.controller.js';
import { SessionsRepository } from './sessions.repository.js';
import { TokensRepository } from './tokens.repository.js';

/** The tokens and sessions that decide who may use the cluster. */
@Module({
  controllers: [AccessController],
  providers: [TokensRepository, SessionsRepository],
  exports: [SessionsRepository, TokensRepository],
})
export class AccessModule implements OnModuleInit {
  constructor(
    private readonly tokens: TokensRepository,
    private readonly settings: CommonSettings,
  ) {}

  /** Nodes without the cluster's token find it in the store. Requests that change tokens also need it there. */
  async onModuleInit(): Promise<void> {
    const { rest } = loadTokens(this.settings);
    if (rest) await this.tokens.setClusterToken(hashToken(rest));
  }
}
