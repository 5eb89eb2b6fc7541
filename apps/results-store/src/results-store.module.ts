import { type Env, commonConfig, loadConfig } from '@das/platform';
import { type DynamicModule, Module, type Type } from '@nestjs/common';
import { AccessModule } from './access/access.module.js';
import { AdmissionModule } from './admission/admission.module.js';
import { storeConfig } from './config.js';
import { DatabaseModule } from './database/database.module.js';
import { EndedJobsModule } from './ended-jobs/ended-jobs.module.js';
import { EventsModule } from './events/events.module.js';
import { HealthModule } from './health/health.module.js';
import { InputsModule } from './inputs/inputs.module.js';
import { JobsModule } from './jobs/jobs.module.js';
import { LocksModule } from './locks/locks.module.js';
import { MetricsModule } from './metrics/metrics.module.js';
import { NodesModule } from './nodes/nodes.module.js';
import { ObjectsModule } from './objects/objects.module.js';
import { OutputsModule } from './outputs/outputs.module.js';
import { PartsModule } from './parts/parts.module.js';
import { PoliciesModule } from './policies/policies.module.js';
import { RequestsModule } from './requests/requests.module.js';
import { RetentionModule } from './retention/retention.module.js';
import { TermsModule } from './terms/terms.module.js';

/** The root module. Any number of instances can share one database, because all their state is in it. */
@Module({
  imports: [
    DatabaseModule,
    RequestsModule,
    AccessModule,
    EndedJobsModule,
    EventsModule,
    HealthModule,
    InputsModule,
    JobsModule,
    LocksModule,
    MetricsModule,
    NodesModule,
    OutputsModule,
    PartsModule,
    PoliciesModule,
    RetentionModule,
    TermsModule,
  ],
})
export class ResultsStoreModule {
  /** Adds the features that only some nodes have. Other nodes handle the requests of a missing feature. */
  static register(env: Env): DynamicModule {
    const imports: Type[] = [];
    if (loadConfig(storeConfig, env).DAS_OBJECTS !== 'remote') imports.push(ObjectsModule);
    if (loadConfig(commonConfig, env).DAS_AUTHORITY !== undefined) imports.push(AdmissionModule);
    return { module: ResultsStoreModule, imports };
  }
}
