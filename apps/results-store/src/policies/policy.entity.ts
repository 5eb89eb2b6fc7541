import { Column, Entity, PrimaryColumn } from 'typeorm';

/** A setting of the whole cluster, as the text that `das config set` takes. */
@Entity('policies')
export class PolicyEntity {
  @PrimaryColumn('text') name!: string;
  @Column('text') value!: string;
}
