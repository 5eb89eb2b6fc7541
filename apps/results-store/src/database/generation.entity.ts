import { Column, PrimaryColumn } from 'typeorm';

/** A row that belongs to one generation of a job's items. */
export abstract class GenerationEntity {
  @PrimaryColumn('int') job_no!: number;
  @PrimaryColumn('smallint') generation!: number;
}

/** NDJSON of a sequence of items, compressed if `compressed`. `bytes` is the uncompressed size. */
export abstract class LinesEntity extends GenerationEntity {
  @Column('bigint') to_item!: number;
  @Column('int') bytes!: number;
  @Column('boolean') compressed!: boolean;
  @Column('bytea') data!: Buffer;
}
