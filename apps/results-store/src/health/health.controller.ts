import { type ReplyOf, examineDatabase, examineReplication, parsePolicy } from '@das/contracts';
import { HandlesRequest, type ServiceBus } from '@das/messaging';
import { BUS } from '@das/platform';
import { parseHosts } from '@das/store-core/database';
import { Controller, Inject } from '@nestjs/common';
import { StoreSettings } from '../config.js';
import { RESULT_STORE, type WithPolicies } from '../api/tokens.js';

interface Examined extends WithPolicies {
  examine(): Promise<Omit<ReplyOf<typeof examineDatabase>, 'poolSize' | 'retentionMs'>>;
  examineReplication(): Promise<Pick<ReplyOf<typeof examineReplication>, 'primary' | 'synchronousNames' | 'standbys'>>;
}

/** Reports the database and the settings of this store to the checks of the cluster. */
@Controller()
export class ExamineController {
  constructor(
    @Inject(RESULT_STORE) private readonly store: Examined,
    @Inject(BUS) private readonly bus: ServiceBus,
    private readonly settings: StoreSettings,
  ) {}

  @HandlesRequest(examineDatabase)
  async examine(): Promise<ReplyOf<typeof examineDatabase>> {
    const retentionMs = parsePolicy(await this.store.policies.read(), 'job-retention');
    return { ...(await this.store.examine()), poolSize: this.settings.DAS_DATABASE_POOL, retentionMs };
  }

  @HandlesRequest(examineReplication)
  async examineReplication(): Promise<ReplyOf<typeof examineReplication>> {
    const { DAS_DATABASE_URL: url, DAS_OBJECTS: objects } = this.settings;
    return {
      ...(await this.store.examineReplication()),
      databaseHosts: parseHosts(url).length,
      hasObjectFolder: objects === 'remote' || objects.startsWith('/'),
      busServers: this.bus.servers?.slice(),
    };
  }
}
