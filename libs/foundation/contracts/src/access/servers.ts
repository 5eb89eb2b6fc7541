import { z } from 'zod';

/** The file in the home that makes a machine one of the servers. */
export const serverRecordName = 'servers.json';

export const serverAddressSchema = z.union([z.ipv4(), z.ipv6()]);
const memberSchema = z.object({ name: z.string(), address: serverAddressSchema });
/** A server machine. It has the name of its first node. */
export type ServerMember = z.infer<typeof memberSchema>;

/** The facts that all server machines share. */
export const serverSetSchema = z.object({
  members: z.array(memberSchema).min(1),
  ca: z.object({ key: z.string(), certificate: z.string() }).describe('signs only the certificates of the servers'),
  passwords: z.object({ admin: z.string(), node: z.string() }).describe('for Postgres'),
  natsPort: z.int(),
  postgresVersion: z.int(),
  settings: z.object({ DAS_OBJECTS: z.string(), DAS_GOSSIP_LABEL: z.string().optional() }),
});

export const serverRecordSchema = serverSetSchema.extend(memberSchema.shape);
/** The content of {@link serverRecordName}. */
export type ServerRecord = z.infer<typeof serverRecordSchema>;
