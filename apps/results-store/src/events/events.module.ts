import { Module } from '@nestjs/common';
import { EventsController } from './events.controller.js';
import { EventsRepository } from './events.repository.js';
import { NodesModule } from '../nodes/nodes.module.js';

/** The events that clients follow. */
@Module({
  imports: [NodesModule],
  controllers: [EventsController],
  providers: [EventsRepository],
  exports: [EventsRepository],
})
export class EventsModule {}
