import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { SystemClock } from '@das/platform/basics';
import { useHomeDatabase } from '@das/embedded-servers';
import { createTestFolder } from '@das/testing/folder';
import { startCluster } from '../cluster.js';

/** Creates a home with data of Postgres 99, and a folder of programs that only the returned settings name. The programs fail. */
function prepare() {
  const home = createTestFolder();
  const programs = createTestFolder();
  for (const folder of [join(home, 'postgres/data'), join(programs, 'bin')]) mkdirSync(folder, { recursive: true });
  writeFileSync(join(home, 'postgres/data/PG_VERSION'), '99\n');
  for (const name of ['initdb', 'postgres', 'nats-server'])
    writeFileSync(join(programs, 'bin', name), '#!/bin/sh\necho 99\n[ "$1" = --version ]\n', { mode: 0o755 });
  return { home, env: { DAS_PROGRAMS_DIR: programs } };
}

const notMissing = { message: expect.not.stringContaining('not installed') as string };

it('finds Postgres in a saved DAS_PROGRAMS_DIR, for a cluster and for maintenance', async () => {
  await expect(startCluster({ ...prepare(), nodes: ['node-1'], natsUrl: 'nats://127.0.0.1:1' })).rejects.toMatchObject(
    notMissing,
  );
  await expect(useHomeDatabase({ ...prepare(), clock: new SystemClock() }, jest.fn())).rejects.toMatchObject(
    notMissing,
  );
});
