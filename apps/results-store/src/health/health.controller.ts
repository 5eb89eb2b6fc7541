import { type ReplyOf, examineDatabase, examineReplication, parsePolicy } from '@das/contracts';
import { HandlesRequest, type ServiceBus } from '@das/messaging';
import { BUS } from '@das/platform';
import { parseHosts } from '@das/store-core/database';
import { Controller, Inject } from '@nestjs/common';
import { StoreSettings } from '../config.js';
import { PoliciesRepository } from '../policies/policies.repository.js';
import { HealthRepository } from './health.repository.js';

/** Reports the database and the settings of this store to the checks of the cluster. */
@Controller()
export class HealthController {
  constructor(
    private readonly health: HealthRepository,
    private readonly policies: PoliciesRepository,
    @Inject(BUS) private readonly bus: ServiceBus,
    private readonly settings: StoreSettings,
  ) {}

  @HandlesRequest(examineDatabase)
  async examineDatabase(): Promise<ReplyOf<typeof examineDatabase>> {
    const retentionMs = parsePolicy(await this.policies.read(), 'job-retention');
    return { ...(await this.health.readDatabaseFacts()), poolSize: this.settings.DAS_DATABASE_POOL, retentionMs };
  }

  @HandlesRequest(examineReplication)
  async examineReplication(): Promise<ReplyOf<typeof examineReplication>> {
    const { DAS_DATABASE_URL: url, DAS_OBJECTS: objects } = this.settings;
    return {
      ...(await this.health.readReplicationFacts()),
      databaseHosts: parseHosts(url).length,
      hasObjectFolder: objects === 'remote' || objects.startsWith('/'),
      busServers: this.bus.servers?.slice(),
    };
  }
}
