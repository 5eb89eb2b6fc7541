import { z } from 'zod';
import { defineOperation } from '../operation.js';

/** Returns what Postgres and the broker report about their servers. */
export const examineReplication = defineOperation(
  'store.replication',
  z.object({}),
  z.object({
    primary: z.string().nullable().describe('IP address of the primary; null for a Unix socket'),
    synchronousNames: z.string().describe('`synchronous_standby_names`; empty if commits wait for no standby'),
    standbys: z
      .array(z.object({ name: z.string(), address: z.string().nullable(), state: z.string().nullable() }))
      .describe('`pg_stat_replication`; without the role `pg_read_all_stats`, only the names are known'),
    databaseHosts: z.int().describe('number of servers in DAS_DATABASE_URL'),
    hasObjectFolder: z.boolean(),
    busServers: z.array(z.string()).optional().describe('`host:port`; omitted if the broker is not part of a cluster'),
  }),
);

export const survivalSchema = z.object({
  survives: z.boolean().describe('whether the cluster survives the loss of any one machine'),
  reasons: z.array(z.string()).describe('why it does not'),
  commitsWait: z.boolean().describe('the primary or its standbys are missing, so no job makes progress'),
  primary: z.string().optional().describe('node or address of the database; omitted if it is local or does not reply'),
  standbys: z.array(z.string()).describe('names of the connected standbys of the database'),
});
export type Survival = z.infer<typeof survivalSchema>;

/** Returns whether the cluster survives the loss of one machine. Any telemetry service of a control node can reply. */
export const checkSurvival = defineOperation('telemetry.survival', z.object({}), survivalSchema);
