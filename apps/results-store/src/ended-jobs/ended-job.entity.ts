import type { JobId } from '@das/kernel';
import { Column, Entity, PrimaryColumn } from 'typeorm';

/** The end of a job. The row outlives a deletion of the job. */
@Entity('ended_jobs')
export class EndedJobEntity {
  @PrimaryColumn({ type: 'bigint', generated: 'identity', generatedIdentity: 'ALWAYS' }) seq!: number;
  /** The place in the owner's stream, from 1. Null until a reader or the retention has seen the row. */
  @Column('bigint', { nullable: true }) no!: number | null;
  @Column('bigint') finished_at!: number;
  @Column('text') owner!: string;
  @Column('text') job!: JobId;
  @Column('text') state!: 'succeeded' | 'failed' | 'cancelled';
}

/** The stream of a user. It has the ended jobs with the numbers above `deleted_no`, up to `last_no`. */
@Entity('ended_job_streams')
export class EndedJobStreamEntity {
  @PrimaryColumn('text') owner!: string;
  @Column('bigint') deleted_no!: number;
  @Column('bigint') last_no!: number;
}

/** A position in a user's stream, with a lease. */
@Entity('consumer_groups')
export class ConsumerGroupEntity {
  @Column('bigint') handled_no!: number;
  /** The lease runs from this time, so only its holder may change the time while there is one. */
  @Column('bigint') used_at!: number;
  @PrimaryColumn('text') owner!: string;
  @PrimaryColumn('text') name!: string;
  /** JSON, because the name of a job can have characters that Postgres refuses. */
  @Column('text') filter!: string;
  @Column('text', { nullable: true }) holder!: string | null;
}

/** A job for which the handler of a group keeps failing. The row counts only while the job exists. */
@Entity('set_aside_jobs')
export class SetAsideJobEntity {
  @Column('bigint') set_aside_at!: number;
  @Column('boolean') is_due!: boolean;
  @Column('bigint') due_at!: number;
  @PrimaryColumn('text') owner!: string;
  @PrimaryColumn('text') group_name!: string;
  @PrimaryColumn('text') job!: JobId;
  @Column('text') error!: string;
}
