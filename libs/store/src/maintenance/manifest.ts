import { z } from 'zod';

/** A name in the database. It needs no escaping. */
const identifier = z.string().regex(/^[a-z_][a-z0-9_]{0,62}$/);
const port = z.int().min(1).max(65_535);

/** The description of a database, without its rows. */
export const contentsSchema = z.object({
  createdAt: z.number().describe('ms since 1970, by the clock of the database'),
  postgres: z.string().describe('version of the server'),
  migrations: z.array(z.string()).min(1),
  tables: z.array(z.object({ name: identifier, columns: z.array(identifier) })),
  sequences: z.array(z.object({ name: identifier, value: z.string().regex(/^\d+$/) })),
});
export type Contents = z.infer<typeof contentsSchema>;

/** The fields that the manifests of all versions must have. With them, an older version can explain why it refuses a backup. */
export const originSchema = z.object({
  format: z.int(),
  version: z
    .string()
    .regex(/^[\w.+-]{1,100}$/)
    .describe('version of DAS Node that wrote the backup'),
  migrations: contentsSchema.shape.migrations,
});

/** The format of the entries that this version writes. */
export const backupFormat = 1;

/** The options and settings of `das up` with which other machines reach the cluster. None of them is secret or names a file. */
const reachSchema = z.object({
  options: z.object({ bind: z.string().regex(/^[\w.:%-]{1,255}$/), relayPort: z.string().max(20) }).partial(),
  settings: z.object({ DAS_TLS: z.string().max(20), DAS_TLS_NAMES: z.string() }).partial(),
  omitted: z.array(z.string().regex(/^\w+$/)).describe('names of the other settings'),
});

/** The first entry of a backup. */
export const manifestSchema = z.object({
  ...originSchema.shape,
  ...contentsSchema.shape,
  storage: z.string().describe('DAS_OBJECTS of the cluster'),
  natsPort: port.optional(),
  restPorts: z.record(z.string(), port).optional().describe('by the name of the node'),
  reach: reachSchema.optional(),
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
