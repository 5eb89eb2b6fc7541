import type { JobId } from '@das/kernel';
import { Column, Entity, PrimaryColumn } from 'typeorm';
import { SessionEntity, TokenEntity } from './database/access-entities.js';

/*
 * The tables as TypeORM entities. The migrations define the tables, and a test checks that the entities match. Properties have the names of
 * the columns, so the classes also describe the rows of SQL statements. The pool returns `bigint` columns as numbers.
 */

/** A job. */
@Entity('jobs')
export class JobEntity {
  @PrimaryColumn({ type: 'int', generated: 'identity', generatedIdentity: 'ALWAYS' }) no!: number;
  @Column('text') id!: JobId;
  @Column('text') state!: string;
  @Column('int') generation!: number;
  @Column('boolean') sealed!: boolean;
  @Column('bigint') items!: number;
  @Column('bigint') cut!: number;
  @Column('int') retries!: number;
  @Column('int', { nullable: true }) retry_delay_ms!: number | null;
  @Column('boolean') reduces!: boolean;
  @Column('text') code!: string;
  @Column('text') spec!: string;
  @Column('text', { nullable: true }) failure!: string | null;
  @Column('bigint') created_at!: number;
  @Column('bigint') touched_at!: number;
  @Column('bigint', { nullable: true }) finished_at!: number | null;
  @Column('boolean') ran_landlock!: boolean;
  @Column('boolean') ran_none!: boolean;
  @Column('boolean') gathers!: boolean;
  /** State of a command that runs once: `{}` until it has started. Null for all other jobs. */
  @Column('json', { nullable: true }) command!: object | null;
  @Column('text') name!: string;
  @Column('text') owner!: string;
  @Column('text', { nullable: true }) folder_digest!: string | null;
  /** The first start time that is not reserved, if the job has a rate (ms since 1970). */
  @Column('double precision') next_start_at!: number;
  /** Number of changes of the rate. */
  @Column('int') rate_revision!: number;
  /** True for a sample, which runs only the first items of its input. */
  @Column('boolean') is_sample!: boolean;
  @Column('boolean') is_paused!: boolean;
  /** For an open job: its time limits, and the time of its last new items. `touched_at` is the last renewal of its lease. */
  @Column('json', { nullable: true }) open_input!: object | null;
  @Column('bigint') added_at!: number;
  /** Number of committed items that the client counts as failed. */
  @Column('bigint') rejected!: number;
  /** The option `keep`. Retention sets it for a job that stays because of its log or its rejected results. */
  @Column('boolean') is_kept!: boolean;
  /** For a retry: the job that has the input, the earlier jobs whose results are kept, and the number of items with such results. */
  @Column('int', { nullable: true }) input_of!: number | null;
  @Column('int', { array: true, nullable: true }) results_of!: number[] | null;
  @Column('bigint') kept!: number;
}

/** A deleted job that may still have rows in other tables. */
@Entity('deleted_jobs')
export class DeletedJobEntity {
  @PrimaryColumn('int') no!: number;
}

/** A row that belongs to one generation of a job's items. */
abstract class GenerationEntity {
  @PrimaryColumn('int') job_no!: number;
  @PrimaryColumn('smallint') generation!: number;
}

/** NDJSON of a sequence of items, compressed if `compressed`. `bytes` is the uncompressed size. */
abstract class LinesEntity extends GenerationEntity {
  @Column('bigint') to_item!: number;
  @Column('int') bytes!: number;
  @Column('boolean') compressed!: boolean;
  @Column('bytea') data!: Buffer;
}

@Entity('blocks')
export class BlockEntity extends LinesEntity {
  @PrimaryColumn('int') no!: number;
  @Column('bigint') from_item!: number;
  @Column('text') digest!: string;
}

/** The columns that identify a part. */
export abstract class PartKeyEntity extends GenerationEntity {
  @PrimaryColumn('smallint') kind!: number;
  @PrimaryColumn('bigint') from_item!: number;
  @PrimaryColumn('bigint') to_item!: number;
  @PrimaryColumn('smallint') tries!: number;
  /** The attempts of the part, encoded as in codes.ts. */
  @Column('text') attempts!: string;
}

/** A part that is pending or assigned. */
@Entity('open_parts')
export class OpenPartEntity extends PartKeyEntity {
  @Column('boolean') staged!: boolean;
  @Column('text') avoid!: string;
  /** End of the pause before a retry (ms since 1970); 0 without a pause. */
  @Column('bigint') not_before!: number;
  @Column('int') returns!: number;
  @Column('boolean') needs_memory!: boolean;
  @Column('boolean') had_second!: boolean;
  /** JSON; empty without a pin. */
  @Column('text') pin!: string;
  /** The field `copy` of the last assignment, or empty. */
  @Column('text') last_copy!: '' | 'trial' | 'final';
}

/** A part that has ended. */
@Entity('parts')
export class PartEntity extends PartKeyEntity {
  @Column('real') busy_ms!: number;
  @Column('smallint') state!: number;
  @Column('boolean') fatal!: boolean;
  @Column('text') failure!: string;
  /** Slot of the committed attempt; -1 if it is not known. */
  @Column('smallint') slot!: number;
  @Column('smallint') queued_ms!: number;
  @Column('smallint') start_ms!: number;
  @Column('smallint') fetch_ms!: number;
  /** Time at which the only attempt was assigned (ms since 1970). */
  @Column('bigint') assigned_at!: number;
  /** Duration of the only attempt (ms); -1 if `attempts` contains the times, for example if there were several attempts. */
  @Column('int') ran_ms!: number;
}

/** A row of output with its position in the job's output. */
abstract class OutputRowEntity extends LinesEntity {
  @PrimaryColumn('smallint') kind!: number;
  @PrimaryColumn('smallint') bucket!: number;
  @PrimaryColumn('bigint') from_item!: number;
  @PrimaryColumn('int') seq!: number;
}

@Entity('outputs')
class OutputEntity extends OutputRowEntity {
  @Column('boolean') failed!: boolean;
  /** Number of the commit that stored a result of items, otherwise 0. */
  @Column('int') commit_no!: number;
}

/** The number of the last commit that stored results of the items of a job. */
@Entity('commit_counters')
class CommitCounterEntity {
  @PrimaryColumn('int') job_no!: number;
  @Column('int') last_no!: number;
}

/** The sum of a node's commits for a job with node statistics. `fit` has its state and its causes as JSON. */
@Entity('job_nodes')
class JobNodeEntity {
  @PrimaryColumn('int') job_no!: number;
  @PrimaryColumn('text') node!: string;
  @Column('bigint', { nullable: true }) items!: number | null;
  @Column('bigint', { nullable: true }) fetched_bytes!: number | null;
  @Column('text', { nullable: true }) fit!: string | null;
}

/** Output that an attempt stored before its commit. `run` separates the output of several runs of the same attempt. */
@Entity('staged_outputs')
class StagedOutputEntity extends OutputRowEntity {
  @PrimaryColumn('smallint') part_kind!: number;
  @PrimaryColumn('bigint') part_from!: number;
  @PrimaryColumn('bigint') part_to!: number;
  @PrimaryColumn('smallint') part_tries!: number;
  @PrimaryColumn('int') attempt!: number;
  @PrimaryColumn('text') run!: string;
}

/** A chunk of a script, or a page of an object if objects are stored in Postgres. */
@Entity('blobs')
export class BlobEntity {
  @PrimaryColumn('text') digest!: string;
  @PrimaryColumn('int') chunk!: number;
  @Column('bigint') touched_at!: number;
  @Column('bytea') data!: Buffer;
  @Column('boolean') compressed!: boolean;
}

/** A copy of an object. While the object is being uploaded, `pages` is the number of pages that are confirmed as stored. */
@Entity('objects')
export class ObjectEntity {
  @PrimaryColumn('text') key!: string;
  @Column('text', { nullable: true }) sha256!: string | null;
  @Column('bigint') bytes!: number;
  @Column('bigint') touched_at!: number;
  @Column('int') pages!: number;
  @Column('int', { nullable: true }) files!: number | null;
  @Column('boolean') sealed!: boolean;
  @Column('boolean') doubted!: boolean;
  /** The users who have sent these bytes. */
  @Column('text', { array: true }) users!: string[];
  /** The job with whose end an unfinished upload is deleted. */
  @Column('text', { nullable: true }) job!: string | null;
}

/** A copy of an object that is being deleted. */
@Entity('gone_objects')
export class GoneObjectEntity {
  @PrimaryColumn('text') key!: string;
}

/** An object to which a job refers. */
@Entity('job_objects')
export class JobObjectEntity {
  @PrimaryColumn('int') job_no!: number;
  @PrimaryColumn('text') sha256!: string;
}

@Entity('leadership_term')
class TermEntity {
  @PrimaryColumn('smallint') id!: number;
  @Column('bigint') term!: number;
  @Column('text', { nullable: true }) leader!: string | null;
}

@Entity('leadership_renewal')
class RenewalEntity {
  @PrimaryColumn('smallint') id!: number;
  @Column('bigint') renewed_at!: number;
}

/** A lock that scripts and clients can acquire. It has no holder after a release. */
@Entity('user_locks')
export class UserLockEntity {
  @PrimaryColumn('text') name!: string;
  @Column('bigint') fence!: number;
  @Column('bigint') until!: number;
  @Column('text', { nullable: true }) holder!: string | null;
}

@Entity('fence_floor')
export class FenceFloorEntity {
  @PrimaryColumn('smallint') id!: number;
  @Column('bigint') fence!: number;
}

/** A node of a secured cluster. The row of a removed node stays, because its key must stay revoked. */
@Entity('nodes')
export class NodeEntity {
  @PrimaryColumn('text') nats_key!: string;
  @Column('text') name!: string;
  @Column('text') role!: string;
  @Column('text', { nullable: true }) invitation!: string | null;
  @Column('bigint', { nullable: true }) joined_at!: number | null;
  @Column('bigint', { nullable: true }) removed_at!: number | null;
  @Column('text', { nullable: true }) id!: string | null;
  @Column('json', { nullable: true }) permit!: object | null;
  @Column('json', { nullable: true }) report!: object | null;
  @Column('bigint', { nullable: true }) seen_at!: number | null;
  /** The state of the key of a temporary node: `valid` or `revoked`. */
  @Column('text', { nullable: true }) temporary!: string | null;
}

/** An event of a job, as JSON. */
@Entity('events')
class EventEntity {
  @PrimaryColumn('text') job!: string;
  @PrimaryColumn({ type: 'bigint', generated: 'identity', generatedIdentity: 'ALWAYS' }) seq!: number;
  @Column('bigint') stored_at!: number;
  @Column('text') kind!: string;
  @Column('text', { nullable: true }) key!: string | null;
  @Column('text') event!: string;
}

/** An idempotency key, which identifies a repeated submission. `digest` is null until the input of the job is complete. */
@Entity('submission_keys')
export class IdempotencyKeyEntity {
  @PrimaryColumn('text') owner!: string;
  @PrimaryColumn('text') key!: string;
  @Column('text') job!: string;
  @Column('text', { nullable: true }) digest!: string | null;
  @Column('bigint') created_at!: number;
}

/** All tables with rows that belong to a job, except the table `jobs` itself. */
export const jobTables = [
  StagedOutputEntity,
  OutputEntity,
  CommitCounterEntity,
  JobNodeEntity,
  OpenPartEntity,
  PartEntity,
  BlockEntity,
  JobObjectEntity,
];

/** All tables. */
export const entities = [
  JobEntity,
  DeletedJobEntity,
  ...jobTables,
  BlobEntity,
  TermEntity,
  RenewalEntity,
  EventEntity,
  ObjectEntity,
  GoneObjectEntity,
  UserLockEntity,
  NodeEntity,
  FenceFloorEntity,
  SessionEntity,
  TokenEntity,
  IdempotencyKeyEntity,
];
