// @tier ci
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { getJoinHome, updateHomeRecord } from '@das/cluster-home';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { StubCluster } from '../../testing/stub-cluster.js';
import { type Unit, formatUnit, isUnchanged, runsHome } from './unit-text.js';

const unit: Unit = {
  command: 'up',
  home: '/srv/a "b" %h $HOME\\',
  node: process.execPath,
  program: '/opt/das.js',
  env: { PATH: '/a b/%n/$x:/bin', LANG: undefined },
  scope: { user: 'nobody' },
};

describe('the text of a unit', () => {
  it('escapes what systemd would expand or split', () => {
    expect(formatUnit(unit)).toContain(String.raw` --home "/srv/a \"b\" %%h $$HOME\\" up `);
    expect(formatUnit(unit).match(/^Environment=.*/gm)).toEqual(['Environment="PATH=/a b/%%n/$x:/bin"']);
    expect(formatUnit({ ...unit, home: '/a\nUser=root' })).not.toMatch(/^User=root/m);
  });

  it('shows whether it was edited, and which home it runs', () => {
    const text = formatUnit(unit);
    expect([text, `${text}Nice=5\n`, '[Unit]\n', ''].map(isUnchanged)).toEqual([true, false, false, false]);
    expect([unit.home, '/srv/a'].map((home) => runsHome(text, home))).toEqual([true, false]);
  });

  it.each([{ user: 'root' }, { host: 'a' }])('is valid for %j', (scope) => {
    needs('systemd');
    const file = join(createTestFolder(), 'das.service');
    writeFileSync(file, formatUnit({ ...unit, scope }));
    const { status, stderr } = spawnSync('systemd-analyze', ['verify', file], { encoding: 'utf8' });
    expect({ status, stderr }).toEqual({ status: 0, stderr: expect.not.stringContaining('das.service') });
  });
});

describe('das service', () => {
  const stub = StubCluster.forTests();
  const getHome = (): string => join(stub.cwd, 'home');
  // With this PATH, the command cannot reach the systemd of the machine.
  const service = (line: string, env = {}) =>
    stub.das(['service', ...line.split(' ')], { HOME: stub.cwd, PATH: '/nowhere:.', ...env });
  const save = (command: 'up' | 'join', settings = {}) =>
    updateHomeRecord(command === 'up' ? getHome() : getJoinHome(getHome()), { [command]: { options: {}, settings } });

  it.each(['up', 'join'] as const)('repeats das %s, and keeps secrets out of the unit', async (command) => {
    const settings = { DAS_DATABASE_URL: 'postgres://a:hidden@b/c' };
    await save(command, settings);
    const { out, err } = await service('install --print', { ...settings, DAS_TOKEN: 'hidden' });
    expect(out).toContain(`--home "${getHome()}" ${command} --supervised\nEnvironment="PATH=/nowhere"\n`);
    expect({ includes: out.includes('hidden'), err }).toEqual({ includes: false, err: '' });
  });

  it('does not guess what to run', async () => {
    expect((await service('install --print')).err).toContain('neither `das up` nor `das join` has run');
    await save('up');
    await save('join');
    expect((await service('install --print')).err).toContain('both `das up` and `das join` have run');
  });

  it('warns of variables that the service does not get', async () => {
    await save('up', { DAS_SCRIPT_ENV: 'API_KEY' });
    expect((await service('install --print', { DAS_SLOTS: '3' })).err).toMatch(/DAS_SLOTS[^]*--env API_KEY/);
  });

  it('names --detach on a machine without systemd', async () => {
    await save('up');
    expect(await service('install')).toMatchObject({
      code: 2,
      err: expect.stringMatching(/systemd is not available[^]*--detach/),
    });
  });

  it('does not replace a unit in another folder of systemd', async () => {
    await save('up');
    // For every property, this program names a file that exists.
    writeFileSync(join(stub.cwd, 'systemctl'), '#!/bin/sh\necho "$0"\n', { mode: 0o755 });
    expect((await service('install --name dbus', { PATH: stub.cwd })).err).toContain('dbus.service already exists');
    expect(existsSync(join(stub.cwd, '.config'))).toBe(false);
  });

  it.each([
    ['install', `${formatUnit(unit)}Nice=5\n`, 'was edited'],
    ['uninstall', `${formatUnit(unit)}Nice=5\n`, 'was edited'],
    ['install', formatUnit(unit), 'runs another home'],
  ])('%s keeps a unit that is not its own (%#)', async (command, text, reason) => {
    await save('up');
    const file = join(stub.cwd, '.config/systemd/user/das.service');
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
    expect((await service(command)).err).toContain(reason);
    expect(readFileSync(file, 'utf8')).toBe(text);
  });
});
