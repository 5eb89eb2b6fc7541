import { Module } from '@nestjs/common';
import { CommonSettings } from '@das/platform';
import { APP_GUARD } from '@nestjs/core';
import { SessionKeys } from './session-keys.js';
import { SessionController } from './session.controller.js';
import { Sessions } from './sessions.js';
import { REST_TOKEN, loadRestToken, TokenCheck } from './token-check.js';
import { AuthGuard } from './auth.guard.js';

/** Checks the token of the cluster, and keeps the sessions of browsers. */
@Module({
  controllers: [SessionController],
  providers: [
    { provide: REST_TOKEN, useFactory: loadRestToken, inject: [CommonSettings] },
    { provide: SessionKeys, useFactory: (token: string) => new SessionKeys(token), inject: [REST_TOKEN] },
    Sessions,
    TokenCheck,
    { provide: APP_GUARD, useClass: AuthGuard },
  ],
})
export class AuthModule {}
