import {
  CLOCK,
  CommonSettings,
  ENVIRONMENT,
  LOGGER,
  READINESS,
  type Readiness,
  hashToken,
  loadTokens,
} from '@das/platform';
import { Inject, Module, type OnApplicationShutdown, type OnModuleInit } from '@nestjs/common';
import { getErrorMessage } from '@das/kernel';
import { StoreSettings } from './config.js';
import { openStore } from './objects/object-storage.module.js';
import type { PostgresResultStore } from './operations/postgres-result-store.js';
import { Admission } from './admission/admission.service.js';
import { ChangeNotifier } from './requests/announcements.service.js';
import { ExamineController } from './health/health.controller.js';
import { PoliciesController } from './policies/policies.controller.js';
import { RetentionTimer } from './retention/retention-timer.service.js';
import { RESULT_STORE } from './api/tokens.js';
import { WorkerGuard } from './requests/worker-check.service.js';
import { StoreController } from './api/store.controller.js';

/** Reports whether the database replies. */
const createReadiness =
  (store: PostgresResultStore): Readiness =>
  () =>
    store.ping().then(
      () => [],
      (thrown) => [getErrorMessage(thrown)],
    );

/**
 * Starts the background tasks, and stops them before the database connections are closed. If Postgres is unavailable, the start fails with
 * a StartError.
 */
@Module({
  controllers: [ExamineController, PoliciesController, StoreController],
  providers: [
    StoreSettings,
    { provide: RESULT_STORE, useFactory: openStore, inject: [StoreSettings, CLOCK, LOGGER, ENVIRONMENT] },
    { provide: READINESS, useFactory: createReadiness, inject: [RESULT_STORE] },
    Admission,
    ChangeNotifier,
    RetentionTimer,
    WorkerGuard,
  ],
})
export class ResultsStoreModule implements OnModuleInit, OnApplicationShutdown {
  constructor(
    @Inject(RESULT_STORE) private readonly store: PostgresResultStore,
    private readonly retention: RetentionTimer,
    private readonly settings: CommonSettings,
  ) {}

  /** Nodes without the cluster's token find it in the store. Requests that change tokens also need it there. */
  async onModuleInit(): Promise<void> {
    const { rest } = loadTokens(this.settings);
    if (rest) await this.store.setClusterToken(hashToken(rest));
    this.retention.start();
  }

  async onApplicationShutdown(): Promise<void> {
    await this.retention.stop();
    await this.store.close();
  }
}
