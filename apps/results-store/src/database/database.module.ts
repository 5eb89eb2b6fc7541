import type { Clock } from '@das/kernel';
import { CLOCK, LOGGER } from '@das/platform';
import { Global, Inject, Module, type OnApplicationShutdown } from '@nestjs/common';
import { StoreSettings } from '../config.js';
import { type Connected, connectDatabase } from './connect.js';
import { Database } from './database.service.js';

/** Injection token for {@link Connected}. Repositories inject {@link Database} instead, whose transactions wait for the standby. */
export const CONNECTION = Symbol('Connection');

const createDatabase = ({ pool, dataSource }: Connected, clock: Clock): Database =>
  new Database(pool, clock, dataSource);

/** Connects to Postgres and migrates the tables. If Postgres is unavailable, the start fails with a StartError. */
@Global()
@Module({
  providers: [
    StoreSettings,
    { provide: CONNECTION, useFactory: connectDatabase, inject: [StoreSettings, CLOCK, LOGGER] },
    { provide: Database, useFactory: createDatabase, inject: [CONNECTION, CLOCK] },
  ],
  exports: [Database, StoreSettings],
})
export class DatabaseModule implements OnApplicationShutdown {
  constructor(@Inject(CONNECTION) private readonly connection: Connected) {}

  /** Nest shuts global modules down last, so the other modules can finish their transactions. */
  onApplicationShutdown(): Promise<void> {
    return this.connection.dataSource.destroy();
  }
}
