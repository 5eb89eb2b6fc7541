import { Inject, Injectable } from '@nestjs/common';
import { ModulesContainer } from '@nestjs/core';
import { checkReadiness } from '../pool/readiness.js';
import type { Readiness, ReadinessOptions } from '../types.js';
import { listProviderPools } from './provider-pool.js';

/** Checks the pools of `DasModule.registerPool`. It fits `@nestjs/terminus`, and does not need it. */
@Injectable()
export class DasHealthIndicator {
  constructor(@Inject(ModulesContainer) private readonly modules: ModulesContainer) {}

  /**
   * Like `Pool.checkReadiness`, for all pools of the application.
   * @example this.health.check([() => this.das.checkReadiness('das')])
   */
  checkReadiness<Key extends string>(key: Key, options?: ReadinessOptions): Promise<Readiness<Key>> {
    const callers = listProviderPools(this.modules).map(({ open }) => open.caller);
    return checkReadiness(callers, key, options);
  }
}
