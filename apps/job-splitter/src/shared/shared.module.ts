import { Module } from '@nestjs/common';
import type { Clock } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { BUS, CLOCK } from '@das/platform';
import { StoreClient } from '@das/store-client';
import { ApiSettings, apiLimits } from './config.js';
import { HeartbeatsService } from './heartbeats.service.js';
import { MetricsService } from './metrics.service.js';
import { LoginsService } from './logins.service.js';
import { OwnersService } from './owners.service.js';

/** The services that several features use. */
@Module({
  providers: [
    ApiSettings,
    HeartbeatsService,
    LoginsService,
    MetricsService,
    OwnersService,
    {
      provide: StoreClient,
      useFactory: (bus: ServiceBus, clock: Clock) => new StoreClient(bus, clock, apiLimits.storeTimeoutMs),
      inject: [BUS, CLOCK],
    },
  ],
  exports: [ApiSettings, StoreClient, HeartbeatsService, LoginsService, MetricsService, OwnersService],
})
export class SharedModule {}
