import { SessionEntity } from './access/session.entity.js';
import { TokenEntity } from './access/token.entity.js';
import {
  ConsumerGroupEntity,
  EndedJobEntity,
  EndedJobStreamEntity,
  SetAsideJobEntity,
} from './ended-jobs/ended-job.entity.js';
import { EventEntity } from './events/event.entity.js';
import { BlockEntity } from './inputs/block.entity.js';
import { IdempotencyKeyEntity } from './jobs/idempotency-key.entity.js';
import { JobNodeEntity } from './jobs/job-node.entity.js';
import { QuotaEntity } from './jobs/quota.entity.js';
import { JobCountEntity } from './jobs/job-count.entity.js';
import { JobEntity } from './jobs/job.entity.js';
import { FenceFloorEntity, UserLockEntity } from './locks/lock.entity.js';
import { MetricIncrementEntity, MetricTotalsEntity } from './metrics/metric.entity.js';
import { NodeEntity } from './nodes/node.entity.js';
import { BlobEntity } from './objects/blob.entity.js';
import { GoneObjectEntity, JobObjectEntity, ObjectEntity } from './objects/object.entity.js';
import { CommitCounterEntity, OutputEntity, StagedOutputEntity } from './outputs/output.entity.js';
import { OpenPartEntity, PartEntity } from './parts/part.entity.js';
import { RepeatEntity } from './parts/repeat.entity.js';
import { PolicyEntity } from './policies/policy.entity.js';
import { DeletedJobEntity } from './retention/deleted-job.entity.js';
import { RenewalEntity, TermEntity } from './terms/term.entity.js';

/** All tables with rows that belong to a job, except the table `jobs` itself. */
export const jobTables = [
  StagedOutputEntity,
  OutputEntity,
  CommitCounterEntity,
  JobNodeEntity,
  OpenPartEntity,
  PartEntity,
  RepeatEntity,
  BlockEntity,
  JobObjectEntity,
];

/**
 * All entities. The migrations define the tables, and a test checks that the entities match. Properties have the names of the columns, so
 * the classes also describe the rows of SQL statements. The pool returns `bigint` columns as numbers.
 */
export const entities = [
  JobEntity,
  JobCountEntity,
  DeletedJobEntity,
  ...jobTables,
  BlobEntity,
  TermEntity,
  RenewalEntity,
  EventEntity,
  EndedJobEntity,
  EndedJobStreamEntity,
  ConsumerGroupEntity,
  SetAsideJobEntity,
  MetricIncrementEntity,
  MetricTotalsEntity,
  ObjectEntity,
  GoneObjectEntity,
  QuotaEntity,
  UserLockEntity,
  NodeEntity,
  FenceFloorEntity,
  SessionEntity,
  TokenEntity,
  PolicyEntity,
  IdempotencyKeyEntity,
];
