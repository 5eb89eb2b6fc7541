import { type DynamicModule, Module } from '@nestjs/common';
import { MembershipSettings } from './config.js';
import type { GossipNetwork } from './gossip/gossip-network.js';
import { GOSSIP_NETWORK, GossipPort } from './gossip/gossip-port.js';
import { GossipNotes } from './gossip-notes.js';
import { CredentialRenewer } from './keys/credential-renewer.js';
import { Registration } from './keys/registration.js';
import { KeySource } from './keys/key-source.js';
import { MembershipController } from './membership.controller.js';
import { MembershipService } from './membership.service.js';

@Module({
  controllers: [MembershipController],
  providers: [
    MembershipSettings,
    CredentialRenewer,
    Registration,
    GossipNotes,
    GossipPort,
    KeySource,
    MembershipService,
  ],
})
export class MembershipModule {
  /** Creates the module. `network` is the network that gossip uses. Tests pass a simulated one. */
  static create(network: GossipNetwork): DynamicModule {
    return { module: MembershipModule, providers: [{ provide: GOSSIP_NETWORK, useValue: network }] };
  }
}
