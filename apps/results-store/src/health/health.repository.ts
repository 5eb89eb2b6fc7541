import type { ReplyOf, examineDatabase, examineReplication } from '@das/contracts';
import { Injectable } from '@nestjs/common';
import { Database } from '../database/database.service.js';
import { nowMs, sql } from '../database/sql.js';

const unusedMs = 90 * 86_400_000;

/** The facts that the database knows about itself. */
type DatabaseFacts = Omit<ReplyOf<typeof examineDatabase>, 'poolSize' | 'retentionMs'>;

type ReplicationFacts = Pick<ReplyOf<typeof examineReplication>, 'primary' | 'synchronousNames' | 'standbys'>;

/** Reads the state of the database server. */
@Injectable()
export class HealthRepository {
  constructor(private readonly db: Database) {}

  async readDatabaseFacts(): Promise<DatabaseFacts> {
    const [facts] = await this.db.query<DatabaseFacts>(
      sql`select ${nowMs} as now, current_setting('is_superuser') = 'on' as "isSuperuser",
       coalesce(inet_client_addr() <<= '127.0.0.0/8' or inet_client_addr() = '::1', true) as "isLocal",
       exists (select from pg_stat_ssl where pid = pg_backend_pid() and ssl) as "hasTls",
       current_setting('max_connections')::int as "connectionsMax", pg_database_size(current_database()) as bytes,
       array(select id from tokens where expires_at is null and revoked_at is null
         and coalesce(used_at, created_at) < ${nowMs} - ${unusedMs}::bigint order by id limit 20) as "unusedTokens",
       (select min(created_at) from jobs) as "oldestJobAt", (select max(created_at) from last_backup) as "backupAt"`,
    );
    return facts as DatabaseFacts;
  }

  /** A backup and a subscriber of logical replication are also in `pg_stat_replication`, but they cannot replace the primary. */
  async readReplicationFacts(): Promise<ReplicationFacts> {
    const [facts] = await this.db.queryWithoutWaiting<ReplicationFacts>(
      sql`select host(inet_server_addr()) as "primary",
      case when current_setting('synchronous_commit') in ('off', 'local') then ''
        else current_setting('synchronous_standby_names') end as "synchronousNames",
      array(select json_build_object('name', application_name, 'address', host(client_addr), 'state', state)
        from pg_stat_replication r where application_name not in ('pg_basebackup', 'pg_receivewal')
          and not exists (select from pg_replication_slots where active_pid = r.pid and slot_type = 'logical')
        order by application_name limit 20) as standbys`,
    );
    return facts as ReplicationFacts;
  }

  /** @throws Fault STORE_UNAVAILABLE if the database is unavailable. */
  async ping(): Promise<void> {
    await this.db.query(sql`select 1`);
  }
}
