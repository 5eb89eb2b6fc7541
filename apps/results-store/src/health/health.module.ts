import { getErrorMessage } from '@das/kernel';
import { READINESS, type Readiness } from '@das/platform';
import { Module } from '@nestjs/common';
import { PoliciesModule } from '../policies/policies.module.js';
import { HealthController } from './health.controller.js';
import { HealthRepository } from './health.repository.js';

/** Reports whether the database replies. */
const createReadiness =
  (health: HealthRepository): Readiness =>
  () =>
    health.ping().then(
      () => [],
      (thrown) => [getErrorMessage(thrown)],
    );

/** The readiness of the service, and the facts for `das doctor`. */
@Module({
  imports: [PoliciesModule],
  controllers: [HealthController],
  providers: [HealthRepository, { provide: READINESS, useFactory: createReadiness, inject: [HealthRepository] }],
})
export class HealthModule {}
