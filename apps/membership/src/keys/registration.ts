import { Fault, registerNode } from '@das/contracts';
import { type Cancel, type Clock, getErrorMessage } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { BUS, CLOCK, CredentialFile, LOGGER, type Logger } from '@das/platform';
import { Inject, Injectable, type OnModuleDestroy, type OnModuleInit } from '@nestjs/common';

/** Pause between two tries while no store is available (ms). */
const againMs = 250;

/**
 * Registers a node that has issued its own credential, because the store treats an unknown node as a worker. A results-store registers its
 * node too, but not every node has one.
 */
@Injectable()
export class Registration implements OnModuleInit, OnModuleDestroy {
  #cancel: Cancel | undefined;
  #isStopped = false;

  constructor(
    @Inject(BUS) private readonly bus: Pick<ServiceBus, 'node' | 'request'>,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly log: Pick<Logger, 'error'>,
    @Inject(CredentialFile) private readonly file: Pick<CredentialFile, 'current'>,
  ) {}

  /** Does not wait, because membership must also start while the database is unavailable. */
  onModuleInit(): void {
    const { current } = this.file;
    if (current?.role === 'authority') void this.#register(current.natsSeed);
  }

  onModuleDestroy(): void {
    this.#isStopped = true;
    this.#cancel?.();
  }

  async #register(natsSeed: string): Promise<void> {
    try {
      const { toNatsKey } = await import('@das/authority');
      await this.bus.request(registerNode, { name: this.bus.node, role: 'authority', natsKey: toNatsKey(natsSeed) });
    } catch (error) {
      if (this.#isStopped) return;
      if (error instanceof Fault && error.retryable)
        this.#cancel = this.clock.callAfter(againMs, () => void this.#register(natsSeed));
      else this.log.error({}, `the store has not registered this node, so it cannot lead: ${getErrorMessage(error)}`);
    }
  }
}
