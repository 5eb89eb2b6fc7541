import { type ReplyOf, examineDatabase } from '@das/contracts';
import { HandlesRequest } from '@das/messaging';
import { Controller, Inject } from '@nestjs/common';
import { StoreSettings } from '../config.js';
import { RESULT_STORE } from './tokens.js';

interface Examined {
  examine(): Promise<Omit<ReplyOf<typeof examineDatabase>, 'poolSize' | 'retentionMs'>>;
}

/** Reports the database and the settings of this store to the checks of the cluster. */
@Controller()
export class ExamineController {
  constructor(
    @Inject(RESULT_STORE) private readonly store: Examined,
    private readonly settings: StoreSettings,
  ) {}

  @HandlesRequest(examineDatabase)
  async examine(): Promise<ReplyOf<typeof examineDatabase>> {
    const { DAS_DATABASE_POOL: poolSize, DAS_JOB_RETENTION_HOURS: hours } = this.settings;
    return { ...(await this.store.examine()), poolSize, retentionMs: hours * 3_600_000 };
  }
}
