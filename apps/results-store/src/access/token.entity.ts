import { Column, Entity, PrimaryColumn } from 'typeorm';

/** A token of a user, or an invitation. */
@Entity('tokens')
export class TokenEntity {
  @PrimaryColumn('text') id!: string;
  @Column('bytea', { unique: true }) hash!: Buffer;
  @Column('text') user_name!: string;
  @Column('text') scopes!: string;
  @Column('text') note!: string;
  @Column('int', { nullable: true }) uses_left!: number | null;
  @Column('text', { nullable: true }) node_role!: string | null;
  @Column('text') created_by!: string;
  @Column('bigint') created_at!: number;
  @Column('bigint', { nullable: true }) expires_at!: number | null;
  @Column('bigint', { nullable: true }) used_at!: number | null;
  @Column('bigint', { nullable: true }) revoked_at!: number | null;
  @Column('text', { nullable: true }) nats_key!: string | null;
}
