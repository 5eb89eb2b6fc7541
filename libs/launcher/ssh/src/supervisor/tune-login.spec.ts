import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { SystemClock } from '@das/platform/basics';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { explainExit } from '../core/obstacles.js';
import { parseLogin } from '../core/targets.js';
import { SshProcess } from './ssh-process.js';
import { tuneLogin } from './tune-login.js';

needs('ssh');

/** Lets OpenSSH log in to a server that resets each connection, and returns the kind of the obstacle. */
async function meetReset(config: string, flags: string): Promise<string> {
  await using server = createServer((socket) => socket.once('data', () => socket.resetAndDestroy()));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const place = { env: { PATH: process.env['PATH'] }, cwd: createTestFolder() };
  writeFileSync(join(place.cwd, 'config'), config);
  const target = parseLogin(`ssh -F config ${flags} 127.0.0.1:${(server.address() as AddressInfo).port}`, '');
  const ssh = new SshProcess(await tuneLogin(target, place, undefined), place, new SystemClock());
  await ssh.ended;
  await ssh.close();
  return explainExit(target, ssh.errors, false).kind;
}

it.each([
  ['LogLevel QUIET', ''],
  ['LogLevel FATAL', ''],
  ['', '-o LogLevel=QUIET'],
  ['', '-q'],
  ['', '-Cq4'],
])('a reset connection is no refusal with the configuration %j and the flags %j', async (config, flags) =>
  expect(await meetReset(config, flags)).toBe('busy'),
);

it('the end of a silent proxy counts as a refusal, because a jump host may have refused the login', async () =>
  expect(await meetReset('LogLevel QUIET\nProxyCommand true', '')).toBe('refused'));
