import { type DynamicModule, Module } from '@nestjs/common';
import { MembershipSettings } from './config.js';
import type { GossipNetwork } from './gossip/gossip-network.js';
import { GOSSIP_NETWORK, GossipPortService } from './gossip/gossip-port.service.js';
import { GossipNotesService } from './gossip-notes.service.js';
import { CredentialRenewerService } from './keys/credential-renewer.service.js';
import { RegistrationService } from './keys/registration.service.js';
import { KeySourceService } from './keys/key-source.service.js';
import { MembershipController } from './membership.controller.js';
import { MembershipService } from './membership.service.js';

@Module({
  controllers: [MembershipController],
  providers: [
    MembershipSettings,
    CredentialRenewerService,
    RegistrationService,
    GossipNotesService,
    GossipPortService,
    KeySourceService,
    MembershipService,
  ],
})
export class MembershipModule {
  /** Creates the module. `network` is the network that gossip uses. Tests pass a simulated one. */
  static create(network: GossipNetwork): DynamicModule {
    return { module: MembershipModule, providers: [{ provide: GOSSIP_NETWORK, useValue: network }] };
  }
}
