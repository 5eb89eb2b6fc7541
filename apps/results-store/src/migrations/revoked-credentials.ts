import type { MigrationInterface, QueryRunner } from 'typeorm';

/** Tickets that were used, and sessions whose browser has signed out. */
export class RevokedCredentials implements MigrationInterface {
  readonly name = 'RevokedCredentials1798230000000';
  async up(runner: QueryRunner): Promise<void> {
    await runner.query(
      'create table revoked_credentials (id text primary key, request text not null, until bigint not null)',
    );
  }
  async down(runner: QueryRunner): Promise<void> {
    await runner.query('drop table revoked_credentials');
  }
}
