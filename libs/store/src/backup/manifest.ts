import { z } from 'zod';

/** A name in the database. It needs no escaping. */
const identifier = z.string().regex(/^[a-z_][a-z0-9_]{0,62}$/);
const port = z.int().min(1).max(65_535);

/** The first entry of a backup. */
export const manifestSchema = z.object({
  format: z.literal(1),
  createdAt: z.number().describe('ms since 1970, by the clock of the database'),
  postgres: z.string().describe('version of the server'),
  migrations: z.array(z.string()).min(1),
  tables: z.array(z.object({ name: identifier, columns: z.array(identifier) })),
  sequences: z.array(z.object({ name: identifier, value: z.string().regex(/^\d+$/) })),
  storage: z.string().describe('DAS_OBJECTS of the cluster'),
  natsPort: port.optional(),
  restPorts: z.record(z.string(), port).optional().describe('by the name of the node'),
});
export type Manifest = z.infer<typeof manifestSchema>;
export const manifestName = 'manifest.json';

/** The only other names of entries. None of them can leave its folder. */
export const entryNames = {
  table: /^tables\/([a-z0-9_]{1,63})\/(\d+)$/,
  object: /^objects\/([\w-]{1,64})\/(\d+)$/,
  secret: /^home\/(token|authority\.json|gossip\/[\w-]{1,64}\.keyring)$/,
} as const;

/** Returns a table with its columns, as COPY expects it. */
export const formatTable = ({ name, columns }: Manifest['tables'][number]): string =>
  `"${name}" (${columns.map((column) => `"${column}"`).join()})`;
