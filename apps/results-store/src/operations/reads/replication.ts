import type { ReplyOf, examineReplication } from '@das/contracts';
import type { Database } from '../../database/database.js';
import { sql } from '../../database/sql.js';

export type ReplicationFacts = Pick<ReplyOf<typeof examineReplication>, 'primary' | 'synchronousNames' | 'standbys'>;

/** A backup and a subscriber of logical replication are also in `pg_stat_replication`, but they cannot replace the primary. */
export async function readReplicationFacts(db: Database): Promise<ReplicationFacts> {
  const [facts] = await db.queryApart<ReplicationFacts>(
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
