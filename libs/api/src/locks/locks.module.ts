import { Module } from '@nestjs/common';
import { LocksController } from './locks.controller.js';
import { Locks } from './locks.js';

/** Locks for the programs of users. */
@Module({ controllers: [LocksController], providers: [Locks] })
export class LocksModule {}
