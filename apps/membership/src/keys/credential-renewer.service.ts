import { renewCredential } from '@das/contracts';
import type { Cancel, Clock } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import {
  BUS,
  CLOCK,
  CommonSettings,
  CredentialFile,
  LOGGER,
  type Logger,
  keepRenewed,
  writeCredential,
} from '@das/platform';
import { Inject, Injectable, type OnModuleDestroy, type OnModuleInit } from '@nestjs/common';

/** Renews the credential of a node that has joined. A node with the authority issues its own. */
@Injectable()
export class CredentialRenewerService implements OnModuleInit, OnModuleDestroy {
  #cancel: Cancel | undefined;

  constructor(
    @Inject(BUS) private readonly bus: ServiceBus,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly log: Logger,
    private readonly settings: CommonSettings,
    private readonly file: CredentialFile,
  ) {}

  onModuleInit(): void {
    const { file, clock, log } = this;
    const { path } = file;
    if (path === undefined || this.settings.DAS_AUTHORITY !== undefined) return;
    this.#cancel = keepRenewed(file, { clock, log }, async (current) => {
      const { createRenewal } = await import('@das/authority');
      const { request, open } = createRenewal(current, clock.now());
      await writeCredential(path, open((await this.bus.request(renewCredential, request)).body));
    });
  }

  onModuleDestroy(): void {
    this.#cancel?.();
  }
}
