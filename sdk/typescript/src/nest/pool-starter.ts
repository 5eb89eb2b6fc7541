import { Inject, Injectable, type OnModuleInit } from '@nestjs/common';
import { ModulesContainer } from '@nestjs/core';
import { Das } from '../das.js';
import { listProviderPools } from './provider-pool.js';
import { workerModuleKey } from './worker.js';

/** Starts all pools of the application at the same time. Nest initializes global modules first, so this precedes the hooks of the user. */
@Injectable()
export class PoolStarter implements OnModuleInit {
  constructor(
    @Inject(Das) private readonly das: Das,
    @Inject(ModulesContainer) private readonly modules: ModulesContainer,
  ) {}

  /** @throws the errors of `Pool.start`, after closing the pools and the client. Nest runs no shutdown hooks after a failed start. */
  async onModuleInit(): Promise<void> {
    // Each worker would start a further worker for each nested pool, and two pools that use each other would never finish.
    if (Reflect.has(globalThis, workerModuleKey)) return;
    const pools = listProviderPools(this.modules);
    try {
      await Promise.all(pools.map(async (pool) => pool.start()));
    } catch (thrown) {
      await Promise.allSettled(pools.map((pool) => pool.onApplicationShutdown()));
      await this.das.close();
      throw thrown;
    }
  }
}
