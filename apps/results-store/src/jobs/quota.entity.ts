import { Column, Entity, PrimaryColumn } from 'typeorm';

/** The limits that the jobs of one owner share. */
@Entity('quotas')
export class QuotaEntity {
  @PrimaryColumn('text') owner!: string;
  @PrimaryColumn('text') key!: string;
  @Column('text', { nullable: true }) rate!: string | null;
  @Column('int', { nullable: true }) concurrency!: number | null;
  /** The creation of the job that has set the limits. */
  @Column('bigint') set_at!: number;
  @Column('bigint') paused_until!: number;
  @Column('double precision') next_start_at!: number;
  @Column('double precision') gap_ms!: number;
}
