import type { ReplyOf, locatePages } from '@das/contracts';
import type { Clock, NodeId } from '@das/kernel';
import { type PageServer, servePages } from '@das/objects';
import { CLOCK, CommonSettings, NODE_ID, createListenError, createRandomKey } from '@das/platform';
import { type BeforeApplicationShutdown, Inject, Injectable, type OnModuleInit } from '@nestjs/common';
import { StoreSettings } from '../config.js';
import { ObjectsRepository } from './objects.repository.js';

/** Runs the page server of a node with the object storage, and tells the other nodes its address. */
@Injectable()
export class PageServerService implements OnModuleInit, BeforeApplicationShutdown {
  #server: Promise<PageServer> | undefined;

  constructor(
    @Inject(NODE_ID) private readonly node: NodeId,
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly objects: ObjectsRepository,
    private readonly common: CommonSettings,
    private readonly settings: StoreSettings,
  ) {}

  /** @throws StartError if the port is in use. */
  async onModuleInit(): Promise<void> {
    await this.open();
  }

  async beforeApplicationShutdown(): Promise<void> {
    (await this.#server?.catch(() => undefined))?.close();
  }

  /** Returns the address and the key with which the node `from` can connect. */
  async locate(from: string): Promise<ReplyOf<typeof locatePages>> {
    return { node: this.node, address: (await this.open()).grant(from) };
  }

  private open(): Promise<PageServer> {
    const host = this.common.DAS_BIND;
    const port = this.settings.DAS_OBJECTS_PORT;
    this.#server ??= servePages(this.objects, host, port, createRandomKey(32), this.clock).catch((error: unknown) => {
      throw createListenError(error, host, port, 'DAS_OBJECTS_PORT');
    });
    return this.#server;
  }
}
