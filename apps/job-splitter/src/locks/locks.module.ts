import { Module } from '@nestjs/common';
import { LocksController } from './locks.controller.js';
import { LocksService } from './locks.service.js';

/** Locks for the programs of users. */
@Module({ controllers: [LocksController], providers: [LocksService] })
export class LocksModule {}
