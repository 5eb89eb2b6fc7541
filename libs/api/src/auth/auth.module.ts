import { Module } from '@nestjs/common';
import { CommonSettings, ConfigError, CredentialFile, deriveKey, loadTokens } from '@das/platform';
import { APP_GUARD } from '@nestjs/core';
import { SharedModule } from '../shared/shared.module.js';
import { AuthGuard } from './auth.guard.js';
import { SessionKeys } from './session-keys.js';
import { SessionController } from './session.controller.js';
import { Sessions } from './sessions.js';
import { TokensController } from './tokens.controller.js';
import { Tokens } from './tokens.js';

/** @throws ConfigError if the node has neither a credential with a session key nor the token of the cluster. */
function createSessionKeys(settings: CommonSettings, credential: CredentialFile): SessionKeys {
  const { rest } = loadTokens(settings);
  const key = credential.current?.sessionKey ?? (rest && deriveKey(rest, 'sessions'));
  if (!key) {
    const message =
      'required: the token for the REST API. Alternatively, set DAS_TOKEN_FILE to a file that contains it';
    throw new ConfigError([{ variable: 'DAS_TOKEN', message }]);
  }
  return new SessionKeys(() => credential.current?.sessionKey ?? key);
}

/** Checks tokens and their scopes, and keeps the sessions of browsers. */
@Module({
  imports: [SharedModule],
  controllers: [SessionController, TokensController],
  providers: [
    { provide: SessionKeys, useFactory: createSessionKeys, inject: [CommonSettings, CredentialFile] },
    Sessions,
    Tokens,
    { provide: APP_GUARD, useClass: AuthGuard },
  ],
})
export class AuthModule {}
