// @tier release
import { chmod, mkdir, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { findServerPrograms } from '@das/replication/check';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { startProcess } from '../support/command-line.js';
import { dasProgram, needsCluster, patientDetectors, userHome } from '../support/harness.js';

needsCluster();
needs('root');

/** Runs a shell script with its own host name and network, and with a new folder for the default home. */
async function runAlone(script: string, variables: NodeJS.ProcessEnv) {
  const folder = createTestFolder();
  await chmod(folder, 0o755);
  const env = {
    ...process.env,
    ...userHome,
    ...patientDetectors,
    DAS_HOME: '',
    DAS_SLOTS: '1',
    XDG_STATE_HOME: folder,
  };
  const start = `das() { timeout --foreground 100 "${process.execPath}" "${dasProgram}" "$@"; }; ip link set lo up; hostname before`;
  const end = `trap 'hostname before; das down >/dev/null 2>&1 || true' EXIT`;
  const words = ['unshare', '--uts', '--net', 'sh', '-ec', `${start}; ${end}; ${script}`];
  return startProcess(words, folder, { ...env, ...variables }).ended;
}

describe('a cluster', () => {
  needs('iproute');

  it('ignores the variables of another Postgres, and is found after its host is renamed', async () => {
    const script = `das up --detach --nodes 1
      hostname after
      das status
      das env --for-client | grep -q /das/before
      das cluster backup copy.tar
      das down
      test ! -e das/before/cluster.json`;
    const others = { PGPORT: '5433', PGSSLMODE: 'require', PGOPTIONS: '-c search_path=other' };
    const { code, stderr } = await runAlone(script, others);
    expect(code === 0 ? '' : `${code}: ${stderr}`).toBe('');
  });
});

describe('the first of three server machines', () => {
  needs('iproute', 'patroni');

  it('fails to start with the reason if Patroni exits again and again', async () => {
    const bin = join(createTestFolder(), 'bin');
    await mkdir(bin);
    await chmod(join(bin, '..'), 0o755);
    for (const [name, file] of Object.entries(await findServerPrograms(process.env)))
      if (name !== 'patroni') await symlink(file, join(bin, name));
    const broken = `[ "$1" != --version ] || exec echo patroni 4.9.9\necho "No module named 'psycopg'" >&2; exit 1`;
    await writeFile(join(bin, 'patroni'), `#!/bin/sh\n${broken}\n`, { mode: 0o755 });
    const script = 'ip address add 192.0.2.1/32 dev lo; das up --replicas 3 --bind 192.0.2.1';
    expect(await runAlone(script, { DAS_SERVER_BIN: bin })).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/error: patroni cannot start[^]*No module named 'psycopg'/),
    });
  });
});
