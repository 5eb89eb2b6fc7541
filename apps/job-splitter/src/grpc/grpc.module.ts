import { formatAddress } from '@das/kernel';
import { CommonSettings, CredentialFile, type ServiceContext } from '@das/platform';
import { type INestApplication, Module } from '@nestjs/common';
import { ApiModule } from '../api/api.module.js';
import { ClusterService } from '../cluster/cluster.service.js';
import { createGrpcCredentials } from './grpc-credentials.js';
import { GrpcServer } from './grpc-server.js';
import type { GrpcConfig } from './grpc.config.js';
import { JobServiceController } from './job-service.controller.js';
import { SchedulerController } from './scheduler.controller.js';

/** The services of das.proto. This file loads the gRPC libraries, so import it only if DAS_GRPC_PORT is set. */
@Module({ imports: [ApiModule], controllers: [SchedulerController, JobServiceController] })
export class GrpcModule {}

/**
 * Adds the gRPC server to an application that contains {@link GrpcModule}. The server starts and stops with the application.
 * @throws ConfigError if a certificate or the key is not usable.
 */
export function connectGrpc(app: INestApplication, config: GrpcConfig, context: ServiceContext): void {
  const cluster = app.get(ClusterService);
  const address = formatAddress(app.get(CommonSettings).DAS_BIND, config.DAS_GRPC_PORT);
  const credentials = createGrpcCredentials(config, app.get(CredentialFile), context.clock.now());
  const strategy = new GrpcServer(address, credentials, context, () => cluster.checkReadiness());
  app.connectMicroservice({ strategy }, { inheritAppConfig: true });
}
