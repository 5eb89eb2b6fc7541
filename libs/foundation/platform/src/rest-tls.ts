import type { Env } from './config.js';

/** Returns whether the REST API of a node requires TLS. It does not in a loopback cluster, or if a proxy in front has TLS. */
export const hasRestTls = (env: Env): boolean =>
  Boolean(env['DAS_CREDENTIAL_FILE'] || env['DAS_AUTHORITY']) &&
  env['DAS_TLS'] !== 'off' &&
  env['DAS_LOOPBACK'] !== 'true';
