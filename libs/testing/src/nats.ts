import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type NatsServer, startNatsServer } from '@das/embedded-servers';
import { guard } from './guard.js';
import { needs } from './run.js';

/**
 * Starts a NATS server on a free port before the tests of a file, and removes it after them. The server also stops if the
 * test process is killed. Call this function at the top of a `describe` or of the file.
 * Returns a function that returns the server. That function can be called in tests and hooks.
 */
export function natsServer(): () => NatsServer {
  needs('nats');
  let dir: string | undefined;
  let server: NatsServer | undefined;
  let release: (() => Promise<void>) | undefined;
  beforeAll(async () => {
    dir = await mkdtemp(join(tmpdir(), 'das-nats-'));
    server = await startNatsServer({ dir });
    release = guard(server, 'TERM');
  });
  afterAll(async () => {
    await server?.stop();
    await release?.();
    if (dir !== undefined) await rm(dir, { recursive: true, force: true });
  });
  return () => {
    if (server === undefined)
      throw new Error('the NATS server has not started; call the function in tests and hooks only');
    return server;
  };
}
