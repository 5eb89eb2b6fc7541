/* oxlint-disable no-restricted-properties -- This file reads no variable. It hides them from the driver. */
import { getCACertificates } from 'node:tls';
import pg from 'pg';
import { adaptToDriver, trustsSystem } from './driver-url.js';

/**
 * A connection that only its configuration determines. The driver completes it with PGPORT, PGSSLMODE and similar variables, which a user
 * sets for other databases. It has no option against this, and reads them in its constructor.
 */
export class DatabaseClient extends pg.Client {
  constructor(config: pg.ClientConfig = {}) {
    const { env } = process;
    process.env = {};
    try {
      super(adaptToDriver(config));
    } finally {
      process.env = env;
    }
    if (trustsSystem(config.connectionString ?? ''))
      Object.assign(this.ssl, { ca: [...getCACertificates('system'), ...getCACertificates('default')] });
  }
}

/** The `application_name` of each session of a results-store begins with this text. Its version follows. */
export const storeApplication = 'das-results-store';
