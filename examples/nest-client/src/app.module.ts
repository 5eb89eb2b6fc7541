import { DasModule } from '@das-node/client/nest';
import { Module } from '@nestjs/common';
import { ClientsModule, Transport } from '@nestjs/microservices';
import { natsOptions } from './nats-access.js';
import { NATS, PrimesController } from './primes.controller.js';
import { RankingController } from './ranking.controller.js';
import { RankingService } from './ranking.service.js';
import { ThumbnailsModule } from './thumbnails/thumbnails.module.js';

@Module({
  imports: [
    // Without options, the module uses DAS_URL and DAS_TOKEN, or the cluster on this machine.
    DasModule.forRoot(),
    ThumbnailsModule,
    ClientsModule.register([{ name: NATS, transport: Transport.NATS, options: natsOptions }]),
  ],
  controllers: [PrimesController, RankingController],
  providers: [RankingService],
})
export class AppModule {}
