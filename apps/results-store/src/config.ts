import { parsePolicyList } from '@das/contracts';
import { getErrorMessage, tryOr } from '@das/kernel';
import { createSettings, integerSetting } from '@das/platform';
import { z } from 'zod';
import { databaseUrlForm, parseHosts } from '@das/store-core/database';

const isDatabaseUrl = (url: string): boolean => tryOr(() => parseHosts(url).length > 0, false);

const policyList = z.string().transform((text, context) => {
  try {
    return parsePolicyList(text);
  } catch (thrown) {
    context.addIssue({ code: 'custom', message: getErrorMessage(thrown) });
    return z.NEVER;
  }
});

/** Settings of the results-store. */
export const storeConfig = z.object({
  DAS_DATABASE_URL: z
    .string({ error: 'required: postgres://user:password@host:port/database' })
    .regex(/^postgres(ql)?:\/\/[^\s]+$/, 'expected postgres://user:password@host:port/database')
    .refine(isDatabaseUrl, `expected ${databaseUrlForm}`)
    .describe(
      'URL of your own database, on Postgres 14 or newer. It must lead directly to Postgres: the start refuses a connection pooler such as PgBouncer. With several host:port, separated by commas, the nodes follow a failover to a standby. If one address leads to the current primary, add ?target_session_attrs=primary for the same effect. URL of a Unix socket: postgres://user:password@/database?host=/folder. Unlike in psql, sslmode=prefer, require and verify-ca mean verify-full, unless you add uselibpqcompat=true. sslrootcert is the file of a CA, or system. PGPORT, PGSSLMODE and similar variables have no effect. Default: `das up` starts a server.',
    )
    .meta({ topic: 'storage' }),
  DAS_DATABASE_URL_FILE: z
    .string()
    .optional()
    .describe(
      'File that contains DAS_DATABASE_URL. If the URL has several servers, the service follows later changes of the file.',
    )
    .meta({ isPath: true }),
  DAS_DATABASE_POOL: integerSetting(
    { min: 2, max: 100, default: 8 },
    'Maximum number of Postgres connections of one results-store. The sum for all results-stores must be below max_connections. `das up` starts at most five results-stores.',
  ),
  DAS_CONNECT_TIMEOUT_MS: integerSetting(
    { min: 0, max: 600_000, default: 10_000 },
    'Time for which a starting results-store tries to connect to Postgres (ms). 0 means no limit.',
  ),
  DAS_OBJECTS: z
    .string()
    .regex(
      /^(postgres|remote|\/.+|s3:\/\/[a-z0-9][a-z0-9.-]{1,61}[a-z0-9](\/.*)?)$/,
      'expected postgres, remote, an absolute path or s3://bucket/prefix',
    )
    .default('postgres')
    .describe(
      'Storage for code bundles, input files and output files. An absolute path: an existing folder on this machine or on a shared file system. s3://bucket/prefix: S3 or a compatible server, with the usual AWS_… variables. postgres: the database. remote: only other nodes reach the storage. Default: the folder `objects` in DAS_HOME if `das up` starts Postgres, otherwise postgres.',
    )
    .meta({ topic: 'storage' }),
  DAS_OBJECTS_PORT: integerSetting(
    { min: 0, max: 65_535, default: 0 },
    'Port at which joined machines read and write files, with TLS. 0 selects a free port. A node that cannot reach it uses the message bus.',
  ).meta({ topic: 'network' }),
  DAS_INITIAL_CONFIG: policyList
    .default({})
    .describe(
      'Policies of a new cluster: NAME=VALUE, separated by spaces or lines. Only the first start with an empty database stores them. Afterwards, use `das config set`.',
    )
    .meta({ topic: 'storage', isSaved: false }),
  DAS_INITIAL_CONFIG_FILE: z
    .string()
    .optional()
    .describe('File that contains DAS_INITIAL_CONFIG.')
    .meta({ isPath: true, isSaved: false }),
});
export type StoreConfig = Readonly<z.output<typeof storeConfig>>;
/** Injectable {@link storeConfig}. */
export class StoreSettings extends createSettings(storeConfig) {}
