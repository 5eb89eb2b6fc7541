import type { RepeatCause } from '@das/contracts';
import { Column, Entity, PrimaryColumn } from 'typeorm';
import { GenerationEntity } from '../database/generation.entity.js';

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
  @Column('smallint') pauses!: number;
  @Column('int') returns!: number;
  @Column('boolean') needs_memory!: boolean;
  @Column('boolean') runs_alone!: boolean;
  @Column('boolean') had_speculative_attempt!: boolean;
  @Column('text') repeat!: '' | RepeatCause;
  /** JSON; empty without a pin. */
  @Column('text') pin!: string;
  /** The field `remoteUse` of the last assignment, or empty. */
  @Column('text') last_remote_use!: '' | 'trial' | 'final';
  /** JSON of a `StoredCheckpoint`. Only the attempt that resumes the part reads it. */
  @Column('text', { nullable: true }) checkpoint?: string | null;
  @Column('bigint', { nullable: true }) checkpoint_end!: number | null;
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
