import { readFileSync } from 'node:fs';
import { DasModule, createNatsOptions } from '@das-node/client/nest';
import { Module } from '@nestjs/common';
import { ClientsModule } from '@nestjs/microservices';
import { NATS, PrimesController } from './primes.controller.js';
import { PrimesReporter } from './primes-reporter.js';
import { Primes, PrimesWorkerModule } from './primes-worker.module.js';
import { RankingController } from './ranking.controller.js';
import { RankingService } from './ranking.service.js';
import { ThumbnailsModule } from './thumbnails/thumbnails.module.js';

// For a cluster on this machine, `eval "$(das env)"` sets NATS_URL and DAS_TOKEN. Any other cluster needs a credential in NATS_CREDS.
const { NATS_URL: url = 'nats://127.0.0.1:4222', NATS_CREDS, DAS_TOKEN: token = '' } = process.env;
const natsAccess = NATS_CREDS === undefined ? { url, token } : { url, credential: readFileSync(NATS_CREDS) };

@Module({
  imports: [
    // Without options, the module uses DAS_URL and DAS_TOKEN, or the cluster on this machine.
    DasModule.forRoot(),
    DasModule.registerPool({
      file: new URL('./primes-worker.module.js', import.meta.url),
      module: PrimesWorkerModule,
      providers: [Primes],
      // A job needs the sandbox, because the cluster then stores its code.
      sandbox: true,
    }),
    ThumbnailsModule,
    ClientsModule.register([{ name: NATS, ...createNatsOptions(natsAccess) }]),
  ],
  controllers: [PrimesController, RankingController],
  providers: [PrimesReporter, RankingService],
})
export class AppModule {}
