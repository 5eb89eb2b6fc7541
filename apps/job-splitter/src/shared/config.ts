import { createSettings, integerSetting, textSetting } from '@das/platform';
import { z } from 'zod';

/** Settings of the API, in addition to the settings of all services. */
export const apiConfig = z.object({
  DAS_REST_PORT: integerSetting({ min: 0, max: 65_535, default: 0 }, 'Port of the REST API. 0 selects a free port.'),
  DAS_REST_URL: z
    .url()
    .max(300)
    .refine((url) => !url.includes('@'), 'expected no user and password, because all nodes and clients see this URL')
    .optional()
    .describe('Base URL at which clients and other nodes reach this node. Default: the address that it listens on.'),
  DAS_TLS_CERT: textSetting(
    "PEM file with your own certificate for REST, which browsers trust. Clients that know the cluster's CA still get the certificate of this CA.",
  ).meta({ topic: 'network', isPath: true }),
  DAS_TLS_KEY: textSetting('PEM file with the private key of that certificate, without a passphrase.').meta({
    topic: 'network',
    isPath: true,
  }),
  DAS_CORS_ORIGINS: z
    .string()
    .transform((list) => list.split(',').map((origin) => origin.trim()))
    .refine(
      (origins) => origins.every((origin) => URL.canParse(origin) && new URL(origin).origin === origin),
      'expected origins without a path, separated by commas, such as https://app.example.com,http://localhost:5173',
    )
    .optional()
    .describe(
      'Origins of other web pages that may call the REST API with the token, separated by commas. Default: none.',
    )
    .meta({ topic: 'network' }),
  DAS_JAEGER_URL: z
    .url({
      protocol: /^https?$/,
      error: 'expected the address of the web page of Jaeger, such as http://127.0.0.1:16686',
    })
    .max(300)
    .refine((url) => !url.includes('@'), 'expected no user and password, because all clients see this URL')
    .transform((url) => url.replace(/\/$/, ''))
    .optional()
    .describe('Address of the web page of Jaeger. `das job` and the web page then link to the trace of a job.')
    .meta({ topic: 'watch' }),
});
/** Injectable {@link apiConfig}. */
export class ApiSettings extends createSettings(apiConfig) {}

/** Limits and timeouts of the API. */
export const apiLimits = {
  /**
   * Time for which a request waits for an unavailable store, for example during a restart. After that, the client receives 503 with
   * `Retry-After`.
   */
  storeTimeoutMs: 15_000,
  /**
   * If the store becomes unavailable while a response is being sent, the response waits this long for the store. After that, it is aborted.
   */
  storeAwayMaxMs: 60_000,
  /**
   * After this time, an incomplete upload with an `Idempotency-Key` reserves its key. This needs an additional transaction, which faster
   * uploads avoid.
   */
  keyReserveMs: 250,
  /** Timeout for asking another node whether it is still receiving an upload. */
  uploadingTimeoutMs: 1_000,
  /** Timeout of a request to parse a script. The node may have to open a virtual environment first. */
  inspectTimeoutMs: 10_000,
  /** Total time for requests to other nodes if the first node could not parse the script. */
  inspectOthersMs: 15_000,
  /**
   * Maximum number of code bundles that this node receives and unpacks at the same time. Each bundle is in memory, and for a short time
   * even twice.
   */
  archivesMax: 3,
  /** Maximum number of other nodes that are asked to parse a script if this node cannot parse it. */
  inspectNodesMax: 3,
  /** Maximum number of other nodes that are checked for a virtual environment. */
  venvNodesMax: 64,
  /** Maximum number of nodes that are checked for a virtual environment at the same time. Each check may start an interpreter. */
  venvNodesAtOnce: 4,
  inspectedScriptsMax: 256,
  /** Maximum number of scripts that are parsed for this node at the same time. Each parse can start a process. */
  parsesMax: 4,
  /** Maximum number of submissions of one user that this node handles at the same time. Further ones get NODE_BUSY. */
  submissionsMax: 256,
  /** While a request waits for the end of a job, it first polls the store after this time, because the message `store.job-ended` can be lost. */
  endPollMs: 500,
  /** A follower reads results at this interval, because their announcements can be lost. It is also the interval of its keep-alives. */
  followPollMs: 1_000,
  /** Maximum number of announcements that wait for one follower. A slower follower reads from the store instead. */
  followerCommitsMax: 256,
  /** Time to wait for the last log lines of a job, which may arrive after its last commit. */
  logsGraceMs: 300,
  eventsPollMs: 2_000,
  /** Interval of the keep-alives in an event stream. After 3 s of silence, the command line checks whether the node still responds. */
  keepAliveMs: 2_000,
  /**
   * Maximum size of the unsent events of one client. If a slow client exceeds it, it is disconnected. It can resume with `Last-Event-ID`.
   */
  followerBufferBytesMax: 4 * 1024 * 1024,
  /** Time limit for receiving a request body that is not an upload. Such bodies have a few megabytes at most. */
  bodyMs: 60_000,
  /** Time limit for receiving the parts `spec` and `code` of an upload. For the largest archive, the client must send about 0.34 MB/s. */
  codeMs: 300_000,
  /** If no data of `spec` or `code` arrives for this time, the upload is rejected, so that other uploads can start. */
  codeIdleMs: 15_000,
  /** Time for which the rest of a request body is discarded after the response. After that, the connection is closed. */
  discardMs: 10_000,
  /** Maximum number of failures of a job that are read to divide them into groups. */
  failuresMax: 100_000,
  retryAfterS: 2,
  logsPage: 500,
} as const;
