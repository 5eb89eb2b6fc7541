import { Column, Entity, PrimaryColumn } from 'typeorm';
import { LinesEntity } from '../database/generation.entity.js';

/** A row of output with its position in the job's output. */
abstract class OutputRowEntity extends LinesEntity {
  @PrimaryColumn('smallint') kind!: number;
  @PrimaryColumn('smallint') bucket!: number;
  @PrimaryColumn('bigint') from_item!: number;
  @PrimaryColumn('int') seq!: number;
}

@Entity('outputs')
export class OutputEntity extends OutputRowEntity {
  @Column('boolean') failed!: boolean;
  /** Number of the commit that stored a result of items, otherwise 0. */
  @Column('int') commit_no!: number;
}

/** Output that an attempt stored before its commit. `run` separates the output of several runs of the same attempt. */
@Entity('staged_outputs')
export class StagedOutputEntity extends OutputRowEntity {
  @PrimaryColumn('smallint') part_kind!: number;
  @PrimaryColumn('bigint') part_from!: number;
  @PrimaryColumn('bigint') part_to!: number;
  @PrimaryColumn('smallint') part_tries!: number;
  @PrimaryColumn('int') attempt!: number;
  @PrimaryColumn('text') run!: string;
}

/** The number of the last commit that stored results of the items of a job. */
@Entity('commit_counters')
export class CommitCounterEntity {
  @PrimaryColumn('int') job_no!: number;
  @Column('int') last_no!: number;
}
