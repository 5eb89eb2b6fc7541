import type { JobState, RepeatCounts } from '@das/contracts';
import type { JobId } from '@das/kernel';
import { Column, Entity, PrimaryColumn } from 'typeorm';

/** A job. */
@Entity('jobs')
export class JobEntity {
  /** The other tables refer to this number, because it is smaller than the ID. */
  @PrimaryColumn({ type: 'int', generated: 'identity', generatedIdentity: 'ALWAYS' }) no!: number;
  @Column('text') id!: JobId;
  @Column('text') state!: JobState;
  @Column('int') generation!: number;
  @Column('boolean') sealed!: boolean;
  @Column('bigint') items!: number;
  /** Number of items that the scheduler has divided into parts. */
  @Column('bigint') cut!: number;
  @Column('int') retries!: number;
  @Column('int', { nullable: true }) retry_delay_ms!: number | null;
  @Column('boolean') reduces!: boolean;
  /** The digest of the script or bundle. */
  @Column('text') code!: string;
  @Column('text') spec!: string;
  @Column('text', { nullable: true }) failure!: string | null;
  @Column('bigint') created_at!: number;
  @Column('bigint') touched_at!: number;
  @Column('bigint', { nullable: true }) finished_at!: number | null;
  /** True if a part has run in the weaker sandbox `landlock`. */
  @Column('boolean') ran_landlock!: boolean;
  /** True if a part has run with the sandbox `none`. */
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
  /** The start time of a delayed job, and whether it is so far away that the leader does not load the job. */
  @Column('bigint', { nullable: true }) start_at!: number | null;
  @Column('boolean') is_asleep!: boolean;
  @Column('text', { nullable: true }) tenant!: string | null;
  @Column('text', { array: true, nullable: true }) quota_keys!: string[] | null;
  /** The key of the quota of its tenant, if the jobs of that tenant start in order. */
  @Column('text', { nullable: true }) line!: string | null;
  /** True for a sample, which runs only the first items of its input. */
  @Column('boolean') is_sample!: boolean;
  @Column('boolean') is_paused!: boolean;
  /** For an open job: its time limits, and the time of its last new items. `touched_at` is the last renewal of its lease. */
  @Column('json', { nullable: true }) open_input!: object | null;
  @Column('bigint') added_at!: number;
  /** Number of committed items that the client counts as failed. */
  @Column('bigint') rejected!: number;
  /** The sums of the job's rows in `repeats`. */
  @Column('json', { nullable: true }) repeated!: RepeatCounts | null;
  /** The option `keep`. Retention sets it for a job that stays because of its log or its rejected results. */
  @Column('boolean') is_kept!: boolean;
  /** True if the items and results of a job with `keep: false` are deleted, or are being deleted. */
  @Column('boolean') has_only_log!: boolean;
  /** For a resubmission: the job that has the input, the earlier jobs whose results are kept, and the number of items with such results. */
  @Column('int', { nullable: true }) input_of!: number | null;
  @Column('int', { array: true, nullable: true }) results_of!: number[] | null;
  @Column('bigint') kept!: number;
  /** The highest number among the deleted resubmissions of this job. */
  @Column('int', { nullable: true }) deleted_retry!: number | null;
}
