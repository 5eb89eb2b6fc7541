import { DasModule } from '@das-node/client/nest';
import { Module } from '@nestjs/common';
import { ClientsModule, Transport } from '@nestjs/microservices';
import { natsOptions } from './nats-access.js';
import { NATS, PrimesController } from './primes.controller.js';
import { PrimesReporter } from './primes-reporter.js';
import { Primes, PrimesWorkerModule } from './primes-worker.module.js';
import { RankingController } from './ranking.controller.js';
import { RankingService } from './ranking.service.js';
import { ThumbnailsModule } from './thumbnails/thumbnails.module.js';

@Module({
  imports: [
    // Without options, the module uses DAS_URL and DAS_TOKEN, or the cluster on this machine.
    DasModule.forRoot(),
    DasModule.registerPool({
      file: new URL('./primes-worker.module.js', import.meta.url),
      module: PrimesWorkerModule,
      providers: [Primes],
      // A job needs the sandbox, because the cluster then stores its code. This provider needs no environment variable.
      sandbox: true,
      env: [],
    }),
    ThumbnailsModule,
    ClientsModule.register([{ name: NATS, transport: Transport.NATS, options: natsOptions }]),
  ],
  controllers: [PrimesController, RankingController],
  providers: [PrimesReporter, RankingService],
})
export class AppModule {}
