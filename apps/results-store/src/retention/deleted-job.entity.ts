import { Entity, PrimaryColumn } from 'typeorm';

/** A deleted job that may still have rows in other tables. */
@Entity('deleted_jobs')
export class DeletedJobEntity {
  @PrimaryColumn('int') no!: number;
}
