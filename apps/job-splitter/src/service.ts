import type { Server } from 'node:http';
import { type ServiceDefinition, commonConfig, hasRestTls, loadConfig } from '@das/platform';
import { apiConfig } from './shared/config.js';
import { discardRemainingBody } from './body/upload-body.js';
import { loadGrpcConfig } from './grpc/grpc.config.js';
import { JobSplitterModule } from './job-splitter.module.js';

/**
 * Time for which an idle connection stays open (ms). Common proxies and clients close idle connections after 60 s. This server waits
 * longer, so that it does not close a connection at the moment at which a client sends a request.
 */
const keepAliveMs = 65_000;

/** Cookies and the secret of a session are not allowed. So another page always needs the token, even if its user is signed in. */
const corsOptions = {
  allowedHeaders: 'Authorization, Content-Type, Idempotency-Key, Last-Event-ID, Range, traceparent',
  exposedHeaders: '*',
  maxAge: 600,
};

/** Loads the gRPC libraries, which costs time and memory. */
const loadGrpc = () => import('./grpc/grpc.module.js');

/** The job-splitter: provides the API (REST, NATS and gRPC), splits the input, and runs the scheduler on the leader. */
export const service: ServiceDefinition = {
  name: 'job-splitter',
  getModule: async ({ env }) => ({
    module: JobSplitterModule,
    imports: loadGrpcConfig(env) === undefined ? [] : [(await loadGrpc()).GrpcModule],
  }),
  /**
   * Configures the HTTP server, and adds the gRPC server. There are no body parsers, because the handlers read bodies with their own
   * limits and do not buffer uploads.
   */
  configureHttp: async (app, context) => {
    const server = app.getHttpServer() as Server;
    // Node.js would close every request that is not complete after five minutes, but an upload may take hours. Other limits apply instead:
    // onIdleBody for uploads, readJson for JSON bodies, and discardRemainingBody for data that arrives after the response.
    server.requestTimeout = 0;
    server.keepAliveTimeout = keepAliveMs;
    discardRemainingBody(server, context.clock);
    const { DAS_CORS_ORIGINS: origin } = loadConfig(apiConfig, context.env);
    if (origin !== undefined) app.enableCors({ origin: [...origin], ...corsOptions });
    const grpc = loadGrpcConfig(context.env);
    if (grpc !== undefined) (await loadGrpc()).connectGrpc(app, grpc, context);
  },
  getHttpAddress: ({ env }) => ({
    host: loadConfig(commonConfig, env).DAS_BIND,
    port: loadConfig(apiConfig, env).DAS_REST_PORT,
    scheme: hasRestTls(env) ? 'https' : 'http',
  }),
};
