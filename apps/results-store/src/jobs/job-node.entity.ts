import { Column, Entity, PrimaryColumn } from 'typeorm';

/** The sum of a node's commits for a job with node statistics. `fit` has its state and its causes as JSON. */
@Entity('job_nodes')
export class JobNodeEntity {
  @PrimaryColumn('int') job_no!: number;
  @PrimaryColumn('text') node!: string;
  @Column('bigint', { nullable: true }) items!: number | null;
  @Column('bigint', { nullable: true }) fetched_bytes!: number | null;
  @Column('text', { nullable: true }) fit!: string | null;
}
