import { renewCredential } from '@das/contracts';
import type { Clock } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { BUS, CLOCK, CommonSettings, CredentialFile } from '@das/platform';
import type { ResultStore } from '@das/store';
import { Inject, Injectable, type OnApplicationBootstrap } from '@nestjs/common';
import { RESULT_STORE } from './tokens.js';

/** Renews the credentials of other nodes, if this node has the authority. */
@Injectable()
export class Renewals implements OnApplicationBootstrap {
  constructor(
    @Inject(BUS) private readonly bus: ServiceBus,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(RESULT_STORE) private readonly store: ResultStore,
    private readonly settings: CommonSettings,
    private readonly credential: CredentialFile,
  ) {}

  async onApplicationBootstrap(): Promise<void> {
    const { DAS_AUTHORITY: path, DAS_CREDENTIAL_LIFETIME_MS: lifetimeMs } = this.settings;
    const like = this.credential.current;
    if (path === undefined || like === undefined) return;
    await this.bus.handle(renewCredential, async (request) => {
      const { loadAuthority, renewNodeCredential } = await import('@das/authority');
      const { node } = await this.store.findNode({ name: request.node });
      return renewNodeCredential(await loadAuthority(path), request, node, { now: this.clock.now(), lifetimeMs, like });
    });
  }
}
