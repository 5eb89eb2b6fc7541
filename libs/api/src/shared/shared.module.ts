import { Module } from '@nestjs/common';
import type { Clock } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { BUS, CLOCK } from '@das/platform';
import { StoreClient } from '@das/store-client';
import { ApiSettings, apiLimits } from './config.js';
import { Heartbeats } from './heartbeats.js';
import { Metrics } from './metrics.js';
import { Logins } from './logins.js';
import { Owners } from './owners.js';

/** The services that several features use. */
@Module({
  providers: [
    ApiSettings,
    Heartbeats,
    Logins,
    Metrics,
    Owners,
    {
      provide: StoreClient,
      useFactory: (bus: ServiceBus, clock: Clock) => new StoreClient(bus, clock, apiLimits.storeTimeoutMs),
      inject: [BUS, CLOCK],
    },
  ],
  exports: [ApiSettings, StoreClient, Heartbeats, Logins, Metrics, Owners],
})
export class SharedModule {}
