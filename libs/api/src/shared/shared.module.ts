import { Module } from '@nestjs/common';
import { ApiSettings } from './config.js';
import { Heartbeats } from './heartbeats.js';
import { JobStoreClient } from './job-store-client.js';
import { Metrics } from './metrics.js';

/** The services that several features use. */
@Module({
  providers: [ApiSettings, JobStoreClient, Heartbeats, Metrics],
  exports: [ApiSettings, JobStoreClient, Heartbeats, Metrics],
})
export class SharedModule {}
