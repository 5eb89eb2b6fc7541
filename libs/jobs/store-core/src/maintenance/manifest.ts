import { z } from 'zod';

export const manifestName = 'manifest.json';
export const dumpName = 'database.dump';

/** The only names of the other files. None of them can leave its folder. */
const fileName = /^(database\.dump|objects\/[\w-]{1,64}|home\/(token|authority\.json|gossip\/[\w-]{1,64}\.keyring))$/;
const port = z.int().min(1).max(65_535);

/** The fields that the manifests of all versions must have. With them, an older version can explain why it refuses a backup. */
export const originSchema = z.object({
  version: z
    .string()
    .regex(/^[\w.+-]{1,100}$/)
    .describe('version of DAS Node that wrote the backup'),
  migrations: z.array(z.string()).min(1),
});

const portText = z.string().max(20);

const settingsSchema = z.object({
  DAS_TLS: z.string().max(20),
  DAS_TLS_NAMES: z.string(),
  DAS_GOSSIP_BIND: z.string().max(255),
  DAS_GOSSIP_PORT: portText,
  DAS_GRPC_PORT: portText,
  DAS_HEALTH_PORT: portText,
  DAS_METRICS_BIND: z.string().max(255),
  DAS_METRICS_PORT: portText,
  DAS_OBJECTS_PORT: portText,
});
/** The names of the settings whose values a backup keeps. */
export const keptSettings: readonly string[] = Object.keys(settingsSchema.shape);

/** The options and settings of `das up` with which other machines reach the cluster. None of them is secret or names a file. */
const reachSchema = z.object({
  options: z.object({ bind: z.string().regex(/^[\w.:%-]{1,255}$/), relayPort: portText }).partial(),
  settings: settingsSchema.partial(),
  omitted: z.array(z.string().regex(/^\w+$/)).describe('names of the other settings'),
});
export type NetworkSettings = z.infer<typeof reachSchema>;

/** The first file of a backup. */
export const manifestSchema = z.object({
  ...originSchema.shape,
  createdAt: z.number().describe('ms since 1970, by the clock of the database'),
  postgres: z.int().describe('major version of the server'),
  schema: z.string().describe('the schema of Postgres that has the tables'),
  storage: z.string().describe('DAS_OBJECTS of the cluster'),
  natsPort: port.optional(),
  restPorts: z.record(z.string(), port).optional().describe('by the name of the node'),
  reach: reachSchema.optional(),
  files: z
    .array(z.object({ name: z.string().regex(fileName), bytes: z.int().min(0), sha256: z.string() }))
    .describe('the other files, in their order in the archive'),
});
export type Manifest = z.infer<typeof manifestSchema>;
