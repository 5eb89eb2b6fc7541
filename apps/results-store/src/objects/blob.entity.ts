import { Column, Entity, PrimaryColumn } from 'typeorm';

/** A chunk of a script, or a page of an object if objects are stored in Postgres. */
@Entity('blobs')
export class BlobEntity {
  @PrimaryColumn('text') digest!: string;
  @PrimaryColumn('int') chunk!: number;
  @Column('bigint') touched_at!: number;
  @Column('bytea') data!: Buffer;
  @Column('boolean') compressed!: boolean;
}
