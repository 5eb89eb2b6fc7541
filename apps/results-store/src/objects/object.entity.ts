import { Column, Entity, PrimaryColumn } from 'typeorm';

/** A copy of an object. While the object is being uploaded, `pages` is the number of pages that are confirmed as stored. */
@Entity('objects')
export class ObjectEntity {
  @PrimaryColumn('text') key!: string;
  @Column('text', { nullable: true }) sha256!: string | null;
  @Column('bigint') bytes!: number;
  @Column('bigint') touched_at!: number;
  @Column('int') pages!: number;
  @Column('int', { nullable: true }) files!: number | null;
  @Column('boolean') sealed!: boolean;
  @Column('boolean') doubted!: boolean;
  /** The users who have sent these bytes. */
  @Column('text', { array: true }) users!: string[];
  /** The job with whose end an unfinished upload is deleted. */
  @Column('text', { nullable: true }) job!: string | null;
}

/** A copy of an object that is being deleted. */
@Entity('gone_objects')
export class GoneObjectEntity {
  @PrimaryColumn('text') key!: string;
}

/** An object to which a job refers. */
@Entity('job_objects')
export class JobObjectEntity {
  @PrimaryColumn('int') job_no!: number;
  @PrimaryColumn('text') sha256!: string;
}
