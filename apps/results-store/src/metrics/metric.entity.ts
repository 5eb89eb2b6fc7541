import type { JobCounter } from '@das/contracts';
import type { StoredTotals } from '@das/store-core';
import { Column, Entity, PrimaryColumn } from 'typeorm';

/** An event that the totals do not contain yet. */
@Entity('metric_increments')
export class MetricIncrementEntity {
  @PrimaryColumn({ type: 'bigint', generated: 'identity', generatedIdentity: 'ALWAYS' }) seq!: number;
  @Column('bigint') happened_at!: number;
  @Column('bigint') amount!: number;
  @Column('bigint', { nullable: true }) duration_ms!: number | null;
  @Column('text') owner!: string;
  @Column('text') name!: string;
  @Column('text') counter!: JobCounter;
}

/** The counters of one user and name. */
@Entity('metric_totals')
export class MetricTotalsEntity {
  @PrimaryColumn('text') owner!: string;
  @PrimaryColumn('text') name!: string;
  @Column('json') totals!: Omit<StoredTotals, 'owner' | 'name'>;
}
