import { type ReplyOf, locatePages } from '@das/contracts';
import type { Clock, NodeId } from '@das/kernel';
import { type CallContext, HandlesRequest } from '@das/messaging';
import { type PageServer, servePages } from '@das/objects';
import { CLOCK, CommonSettings, NODE_ID, createListenError, createRandomKey } from '@das/platform';
import type { ResultStore } from '@das/store-core';
import { type BeforeApplicationShutdown, Controller, Inject, type OnModuleInit } from '@nestjs/common';
import { StoreSettings } from '../config.js';
import { RESULT_STORE } from '../api/tokens.js';

/** Runs the page server of a node with the object storage, and tells the other nodes its address. */
@Controller()
export class PagesController implements OnModuleInit, BeforeApplicationShutdown {
  #server: Promise<PageServer> | undefined;

  constructor(
    @Inject(NODE_ID) private readonly node: NodeId,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(RESULT_STORE) private readonly store: ResultStore,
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

  @HandlesRequest(locatePages)
  async locate(_: object, { from }: CallContext): Promise<ReplyOf<typeof locatePages>> {
    return { node: this.node, address: (await this.open()).grant(from) };
  }

  private open(): Promise<PageServer> {
    const host = this.common.DAS_BIND;
    const port = this.settings.DAS_OBJECTS_PORT;
    this.#server ??= servePages(this.store, host, port, createRandomKey(32), this.clock).catch((error: unknown) => {
      throw createListenError(error, host, port, 'DAS_OBJECTS_PORT');
    });
    return this.#server;
  }
}
