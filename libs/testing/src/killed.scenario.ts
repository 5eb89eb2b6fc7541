import os from 'node:os';
import { type TestPostgres, startTestPostgres } from './postgres.js';
import { natsServer } from './nats.js';

// A killed process cannot remove its temporary folders. So this file creates them in a folder that guard.spec.ts removes.
jest.spyOn(os, 'tmpdir').mockReturnValue(process.env['GUARD_SPEC_DIR'] ?? '');

/**
 * guard.spec.ts runs this file in another process, and kills that process. Before the kill, this file restarts its servers, because `guard`
 * must also stop servers whose process IDs have changed.
 */
describe('a test that is killed', () => {
  const nats = natsServer();
  let postgres: TestPostgres;
  beforeAll(async () => {
    postgres = await startTestPostgres();
    await Promise.all([postgres.server.restart(), nats().restart()]);
  });
  afterAll(() => postgres?.close());

  it('keeps its servers running', async () => {
    process.stdout.write(`servers: ${postgres.server.pid} ${nats().pid}\n`);
    await new Promise(() => undefined);
  });
});
