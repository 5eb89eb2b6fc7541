import { Module } from '@nestjs/common';
import { CommonSettings } from '@das/platform';
import { SessionKeys } from './session-keys.js';
import { SessionController } from './session.controller.js';
import { Sessions } from './sessions.js';
import { REST_TOKEN, loadRestToken, TokenCheck } from './token-check.js';

/** Checks the token of the cluster, and keeps the sessions of browsers. */
@Module({
  controllers: [SessionController],
  providers: [
    { provide: REST_TOKEN, useFactory: loadRestToken, inject: [CommonSettings] },
    { provide: SessionKeys, useFactory: (token: string) => new SessionKeys(token), inject: [REST_TOKEN] },
    Sessions,
    TokenCheck,
  ],
  exports: [Sessions, TokenCheck],
})
export class AuthModule {}
