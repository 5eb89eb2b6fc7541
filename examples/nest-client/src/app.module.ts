import { DasModule } from '@das-node/client/nest';
import { Module } from '@nestjs/common';
import { ClientsModule, Transport } from '@nestjs/microservices';
import { NATS, PrimesController } from './primes.controller.js';

// `eval "$(das env)"` sets these variables.
const { NATS_URL: server = 'nats://127.0.0.1:4222', DAS_TOKEN: token } = process.env;

@Module({
  imports: [
    // Without options, the module uses DAS_URL and DAS_TOKEN, or the cluster on this machine.
    DasModule.forRoot(),
    ClientsModule.register([{ name: NATS, transport: Transport.NATS, options: { servers: [server], token } }]),
  ],
  controllers: [PrimesController],
})
export class AppModule {}
