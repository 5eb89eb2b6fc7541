import { Column, Entity, PrimaryColumn } from 'typeorm';

/** The session of a browser, or a ticket. */
@Entity('sessions')
export class SessionEntity {
  @PrimaryColumn('bytea') hash!: Buffer;
  @Column('bytea') token_hash!: Buffer;
  @Column('bigint') ends_at!: number;
}
