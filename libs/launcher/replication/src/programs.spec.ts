import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { StartError } from '@das/platform/basics';
import { findServerPrograms } from './programs.js';

let bin: string;
const write = (name: string, body: string): void =>
  writeFileSync(join(bin, name), `#!/bin/sh\n${body}\n`, { mode: 0o755 });
const find = () => findServerPrograms({ DAS_SERVER_BIN: bin, PATH: '/usr/sbin' });

beforeEach(() => {
  bin = mkdtempSync(join(tmpdir(), 'das-servers-'));
  write('patroni', 'echo patroni 4.0.7');
  write('etcd', 'echo etcd Version: 3.5.16; echo Go Version: go1.24.0');
  write('etcdctl', 'echo etcdctl version: 3.10.0');
  write('nats-server', 'echo nats-server: v2.10.27');
});
afterEach(() => rmSync(bin, { recursive: true }));

describe('findServerPrograms', () => {
  it('accepts the oldest versions and newer ones', async () => {
    const names = ['patroni', 'etcd', 'etcdctl', 'nats-server'];
    expect(await find()).toEqual(Object.fromEntries(names.map((name) => [name, join(bin, name)])));
  });

  it.each([
    ['patroni', 'echo patroni 3.0.2', /patroni has version 3\.0\.2, but 4\.0\.7 or newer/],
    ['nats-server', 'echo nats-server: v2.9.10', /nats-server has version 2\.9\.10, but 2\.10\.27 or newer/],
    ['etcd', 'echo hello', /etcd does not print its version/],
    ['patroni', 'echo No module named yaml >&2; exit 1', /patroni does not run \(No module named yaml\)/],
  ])('refuses %s that runs "%s"', async (name, body, message) => {
    write(name, body);
    await expect(find()).rejects.toThrow(message);
  });

  it('names every missing program, and a script and a guide that exist', async () => {
    for (const name of ['etcd', 'nats-server']) rmSync(join(bin, name));
    const error = (await find().catch((thrown: unknown) => thrown)) as StartError;
    expect(error.message).toContain(`etcd is missing in ${bin}; nats-server is missing in ${bin}`);
    expect(existsSync(/^sh '(.+?)' && export DAS_SERVER_BIN=/.exec(error.hint ?? '')?.[1] ?? '')).toBe(true);
    expect(existsSync(error.hint?.split(' see ')[1] ?? '')).toBe(true);
  });
});
