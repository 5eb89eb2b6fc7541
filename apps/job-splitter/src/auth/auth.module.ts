import { Module } from '@nestjs/common';
import { CommonSettings, ConfigError, CredentialFile, loadTokens } from '@das/platform';
import { APP_GUARD } from '@nestjs/core';
import { SharedModule } from '../shared/shared.module.js';
import { AuthGuard } from './auth.guard.js';
import { SessionController } from './session.controller.js';
import { SessionsService } from './sessions.service.js';
import { TokensController } from './tokens.controller.js';
import { TokensService } from './tokens.service.js';

/** Checks tokens and their scopes, and keeps the sessions of browsers. */
@Module({
  imports: [SharedModule],
  controllers: [SessionController, TokensController],
  providers: [SessionsService, TokensService, { provide: APP_GUARD, useClass: AuthGuard }],
})
export class AuthModule {
  /** @throws ConfigError if the node has neither the credential of a control node nor the token of the cluster. */
  constructor(settings: CommonSettings, credential: CredentialFile) {
    if ((credential.current && credential.current.role !== 'worker') || loadTokens(settings).rest) return;
    const message =
      'required: the token for the REST API. Alternatively, set DAS_TOKEN_FILE to a file that contains it';
    throw new ConfigError([{ variable: 'DAS_TOKEN', message }]);
  }
}
