import { Column, Entity, PrimaryColumn } from 'typeorm';

/** A node of a secured cluster. The row of a removed node stays, because its key must stay revoked. */
@Entity('nodes')
export class NodeEntity {
  @PrimaryColumn('text') nats_key!: string;
  @Column('text') name!: string;
  @Column('text') role!: string;
  @Column('text', { nullable: true }) invitation!: string | null;
  @Column('bigint', { nullable: true }) joined_at!: number | null;
  @Column('bigint', { nullable: true }) removed_at!: number | null;
  @Column('text', { nullable: true }) id!: string | null;
  @Column('json', { nullable: true }) permit!: object | null;
  @Column('json', { nullable: true }) report!: object | null;
  @Column('bigint', { nullable: true }) seen_at!: number | null;
  /** The state of the key of a temporary node: `valid` or `revoked`. */
  @Column('text', { nullable: true }) temporary!: string | null;
}
