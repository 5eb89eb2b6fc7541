import { LOGGER, type Logger } from '@das/platform';
import { Inject, Module, type OnModuleInit } from '@nestjs/common';
import { StoreSettings } from '../config.js';
import { PoliciesController } from './policies.controller.js';
import { PoliciesRepository } from './policies.repository.js';

/** The settings that all nodes share. */
@Module({
  controllers: [PoliciesController],
  providers: [PoliciesRepository],
  exports: [PoliciesRepository],
})
export class PoliciesModule implements OnModuleInit {
  constructor(
    private readonly policies: PoliciesRepository,
    private readonly settings: StoreSettings,
    @Inject(LOGGER) private readonly log: Logger,
  ) {}

  async onModuleInit(): Promise<void> {
    for (const name of await this.policies.initialize(this.settings.DAS_INITIAL_CONFIG))
      this.log.warn(
        {},
        `${name} in DAS_INITIAL_CONFIG has no effect after the first start; use das config set ${name}`,
      );
  }
}
