// @tier ci
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { api } from '@das/contracts';
import { findServerPrograms } from '@das/supervisor';
import { dasProgram, until } from '../../support/harness.js';
import { expectSurvival } from './faults.js';
import { serversForTests, testMs } from './servers.js';

describe('three server machines', () => {
  const withServers = serversForTests();

  it(
    'lose no job when the primary loses power, and report the missing standby',
    () =>
      withServers(async (servers) => {
        const readStatus = async (machine: string): Promise<string> => {
          const { ended, out } = servers.das(machine, 'status');
          return ended.then(out);
        };
        const whileLost = async (): Promise<void> => {
          await until('the alert begins', async () => {
            const { alerts } = await servers.rest('node-2').call(api.listAlerts, {});
            return alerts.some(({ code, until }) => code === 'REDUNDANCY_LOST' && until === undefined);
          });
          expect(await readStatus('node-2')).toMatch(
            /primary node-[23], standbys node-[23]\n.*machine: no\n.*no spare standby/,
          );
        };
        await expectSurvival(servers, { machine: 'node-1', fault: 'loses power', isPrimary: true, whileLost });
        expect(await readStatus('node-1')).toMatch(
          /standbys node-1, node-[23]\n +survives the loss of one machine: yes/,
        );
      }),
    testMs,
  );

  it.each([
    ['patroni', 'patroni 3.0.2', 'has version 3.0.2, but 4.0.7 or newer is needed'],
    ['nats-server', 'nats-server: v2.9.10', 'has version 2.9.10, but 2.10.27 or newer is needed'],
  ])('refuse an old %s, and name the command that installs a newer one', async (old, version, message) => {
    const bin = mkdtempSync(join(tmpdir(), 'das-old-'));
    try {
      for (const [name, file] of Object.entries(await findServerPrograms(process.env)))
        if (name !== old) symlinkSync(file, join(bin, name));
      writeFileSync(join(bin, old), `#!/bin/sh\necho ${version}\n`, { mode: 0o755 });
      const env = { ...process.env, DAS_SERVER_BIN: bin, DAS_HOME: join(bin, 'home') };
      const args = [dasProgram, 'up', '--bind', '192.0.2.1', '--replicas', '3'];
      const address = 'ip link set lo up && ip addr add 192.0.2.1/32 dev lo && exec "$@"';
      const { status, stderr } = spawnSync('unshare', ['--net', 'sh', '-c', address, 'sh', process.execPath, ...args], {
        env,
        encoding: 'utf8',
        timeout: 90_000,
      });
      expect([status, stderr]).toEqual([1, expect.stringContaining(message)]);
      expect(existsSync(/hint: sh '(.+?)'/.exec(stderr)?.[1] ?? '')).toBe(true);
      expect(existsSync(join(bin, 'home/servers.json'))).toBe(false);
    } finally {
      rmSync(bin, { recursive: true });
    }
  });
});
