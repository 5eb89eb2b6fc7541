import { Column, Entity, PrimaryColumn } from 'typeorm';

/** A lock that scripts and clients can acquire. It has no holder after a release. */
@Entity('user_locks')
export class UserLockEntity {
  @PrimaryColumn('text') name!: string;
  @Column('bigint') fence!: number;
  @Column('bigint') until!: number;
  @Column('text', { nullable: true }) holder!: string | null;
}

@Entity('fence_floor')
export class FenceFloorEntity {
  @PrimaryColumn('smallint') id!: number;
  @Column('bigint') fence!: number;
}
