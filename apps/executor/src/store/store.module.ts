import type { Clock } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { type AskStore, DirectPages, ObjectClient, OutputStorage } from '@das/objects';
import { BUS, CLOCK, CommonSettings, LOGGER, type Logger, NEW_ID } from '@das/platform';
import { LockClient, StoreClient, findPageServer } from '@das/store-client';
import { Global, Module } from '@nestjs/common';
import { ExecutorSettings } from '../config.js';
import { StopSignal } from './stop-signal.js';

const createStoreClient = (bus: ServiceBus, clock: Clock) => new StoreClient(bus, clock);

const createLockClient = (bus: ServiceBus, clock: Clock) => new LockClient(bus, clock);

function createDirectPages(bus: ServiceBus, settings: CommonSettings, clock: Clock, log: Logger): DirectPages {
  const onFallback = (message: string): void => log.warn({}, message);
  return new DirectPages({ locate: () => findPageServer(bus, settings), clock, onFallback });
}

function askUntilStopped(store: StoreClient, { signal }: StopSignal): AskStore {
  return (operation, body, raw) => store.askUntilReply(operation, body, signal, raw);
}

const createObjectClient = (store: StoreClient, stop: StopSignal, createId: () => string, direct: DirectPages) =>
  new ObjectClient(askUntilStopped(store, stop), createId, direct);

const createOutputStorage = (store: StoreClient, stop: StopSignal, createId: () => string, objects: ObjectClient) =>
  new OutputStorage(askUntilStopped(store, stop), createId, objects);

/** The clients of the results-store, and the settings. The module is global, because nearly every feature needs both. */
@Global()
@Module({
  providers: [
    ExecutorSettings,
    StopSignal,
    { provide: StoreClient, useFactory: createStoreClient, inject: [BUS, CLOCK] },
    { provide: LockClient, useFactory: createLockClient, inject: [BUS, CLOCK] },
    { provide: DirectPages, useFactory: createDirectPages, inject: [BUS, CommonSettings, CLOCK, LOGGER] },
    { provide: ObjectClient, useFactory: createObjectClient, inject: [StoreClient, StopSignal, NEW_ID, DirectPages] },
    {
      provide: OutputStorage,
      useFactory: createOutputStorage,
      inject: [StoreClient, StopSignal, NEW_ID, ObjectClient],
    },
  ],
  exports: [ExecutorSettings, StopSignal, StoreClient, LockClient, DirectPages, ObjectClient, OutputStorage],
})
export class StoreModule {}
