import { Column, Entity, PrimaryColumn } from 'typeorm';

@Entity('leadership_term')
export class TermEntity {
  @PrimaryColumn('smallint') id!: number;
  @Column('bigint') term!: number;
  @Column('text', { nullable: true }) leader!: string | null;
}

@Entity('leadership_renewal')
export class RenewalEntity {
  @PrimaryColumn('smallint') id!: number;
  @Column('bigint') renewed_at!: number;
}
