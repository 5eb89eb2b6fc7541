import { type ReplyOf, examineDatabase } from '@das/contracts';
import { HandlesRequest } from '@das/messaging';
import { Controller, Inject } from '@nestjs/common';
import { StoreSettings } from '../config.js';
import type { PostgresResultStore } from '../operations/postgres-result-store.js';
import { RESULT_STORE } from './tokens.js';

/** Reports the database and the settings of this store to the checks of the cluster. */
@Controller()
export class ExamineController {
  constructor(
    @Inject(RESULT_STORE) private readonly store: PostgresResultStore,
    private readonly settings: StoreSettings,
  ) {}

  @HandlesRequest(examineDatabase)
  async examine(): Promise<ReplyOf<typeof examineDatabase>> {
    const { DAS_DATABASE_POOL: poolSize, DAS_JOB_RETENTION_HOURS: hours } = this.settings;
    return { ...(await this.store.examine()), poolSize, retentionMs: hours * 3_600_000 };
  }
}
