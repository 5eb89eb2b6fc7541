import type { JobState } from '@das/contracts';
import { Column, Entity, PrimaryColumn } from 'typeorm';

/** A change of the number of ended jobs of one hour, user and state. Triggers on `jobs` insert these rows. */
@Entity('job_counts')
export class JobCountEntity {
  @PrimaryColumn({ type: 'bigint', generated: 'identity', generatedIdentity: 'ALWAYS' }) seq!: number;
  /** The hour of the submission (hours since 1970). */
  @Column('int') hour!: number;
  @Column('int') jobs!: number;
  @Column('text') owner!: string;
  @Column('text') state!: JobState;
}
