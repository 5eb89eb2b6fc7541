import type { Server } from 'node:http';
import { apiConfig, discardRemainingBody } from '@das/api';
import { type ServiceDefinition, commonConfig, loadConfig } from '@das/platform';
import { JobSplitterModule } from './job-splitter.module.js';

/**
 * Time for which an idle connection stays open (ms). Common proxies and clients close idle connections after 60 s. This server waits
 * longer, so that it does not close a connection at the moment at which a client sends a request.
 */
const keepAliveMs = 65_000;

/** The job-splitter: provides the API (REST and NATS), splits the input, and runs the scheduler on the leader. */
export const service: ServiceDefinition = {
  name: 'job-splitter',
  getModule: () => JobSplitterModule,
  /**
   * Configures the HTTP server. There are no body parsers, because the handlers read bodies with their own limits and do not buffer
   * uploads.
   */
  configureHttp: (app, { clock }) => {
    const server = app.getHttpServer() as Server;
    // Node.js would close every request that is not complete after five minutes, but an upload may take hours. Other limits apply instead:
    // onIdleBody for uploads, readJson for JSON bodies, and discardRemainingBody for data that arrives after the response.
    server.requestTimeout = 0;
    server.keepAliveTimeout = keepAliveMs;
    discardRemainingBody(server, clock);
  },
  getHttpAddress: ({ env }) => ({
    host: loadConfig(commonConfig, env).DAS_BIND,
    port: loadConfig(apiConfig, env).DAS_REST_PORT,
  }),
};
