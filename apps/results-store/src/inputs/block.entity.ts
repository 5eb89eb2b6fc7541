import { Column, Entity, PrimaryColumn } from 'typeorm';
import { LinesEntity } from '../database/generation.entity.js';

@Entity('blocks')
export class BlockEntity extends LinesEntity {
  @PrimaryColumn('int') no!: number;
  @Column('bigint') from_item!: number;
  @Column('text') digest!: string;
}
