import type { RepeatCause } from '@das/contracts';
import { Column, Entity, PrimaryColumn } from 'typeorm';

/** Items that were started again after a run that may have had effects. */
@Entity('repeats')
export class RepeatEntity {
  @PrimaryColumn('int') job_no!: number;
  @PrimaryColumn('smallint') kind!: number;
  @PrimaryColumn('bigint') from_item!: number;
  @Column('bigint') to_item!: number;
  @Column('text') cause!: RepeatCause;
}
