import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { tmpdir } from 'node:os';
import { it } from 'node:test';
import { findLeftovers, projectCommand } from './leftovers.mjs';
import { needs } from './test/needs.mjs';

it('findLeftovers returns a remaining process of a run until it exits', needs('linux'), async () => {
  const run = randomUUID();
  const child = spawn('sleep', ['60'], { env: { ...process.env, DAS_TEST_RUN: run } });
  const look = () => findLeftovers({ run, temp: tmpdir(), since: Date.now() - 60_000, graceMs: 200 });
  try {
    assert.deepEqual(
      (await look()).map(({ pid }) => pid),
      [child.pid],
    );
  } finally {
    child.kill('SIGKILL');
    await once(child, 'exit');
  }
  assert.deepEqual(await look(), []);
});

it('findLeftovers ignores the processes of other runs', needs('linux'), async () => {
  const child = spawn('sleep', ['60'], { env: { ...process.env, DAS_TEST_RUN: 'another' } });
  try {
    assert.deepEqual(await findLeftovers({ run: randomUUID(), temp: tmpdir(), since: Date.now(), graceMs: 0 }), []);
  } finally {
    child.kill('SIGKILL');
    await once(child, 'exit');
  }
});

it('the programs of a server machine count, although they have a cleared environment', () => {
  const commands = ['/usr/bin/python3 -s /usr/bin/patroni patroni.yml', '/usr/bin/etcd --name a', 'pg_basebackup -X'];
  for (const command of commands) assert.match(command, projectCommand);
});
