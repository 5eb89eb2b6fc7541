import { Column, Entity, PrimaryColumn } from 'typeorm';

/** An idempotency key, which identifies a repeated submission. `digest` is null until the input of the job is complete. */
@Entity('submission_keys')
export class IdempotencyKeyEntity {
  @PrimaryColumn('text') owner!: string;
  @PrimaryColumn('text') key!: string;
  @Column('text') job!: string;
  @Column('text', { nullable: true }) digest!: string | null;
  @Column('bigint') created_at!: number;
}
