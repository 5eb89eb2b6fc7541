import { Column, Entity, PrimaryColumn } from 'typeorm';

/** An event of a job, as JSON. */
@Entity('events')
export class EventEntity {
  @PrimaryColumn('text') job!: string;
  @PrimaryColumn({ type: 'bigint', generated: 'identity', generatedIdentity: 'ALWAYS' }) seq!: number;
  @Column('bigint') stored_at!: number;
  @Column('text') kind!: string;
  @Column('text', { nullable: true }) key!: string | null;
  @Column('text') event!: string;
}
