import { mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { loadConfig } from '@das/platform';
import { executorConfig, getScratchFolder } from '../config.js';
import { node } from '../testing/fixtures.js';
import { createWorkers } from '../testing/test-workers.js';
import { openFolderAccess } from './shared-folders.js';

describe('the folders that scripts can read', () => {
  const root = createTestFolder();
  beforeAll(() => {
    for (const folder of ['user/.das/log', 'user/data/in', 'other']) mkdirSync(join(root, folder), { recursive: true });
    symlinkSync(join(root, 'user'), join(root, 'link'));
    symlinkSync(join(root, 'user/.das'), join(root, 'other/home'));
    symlinkSync('/etc/nsswitch.conf', join(root, 'public'));
  });
  afterEach(() => void jest.restoreAllMocks());

  /** Starts and stops the workers. The values of `paths` are relative to the folder of the test. */
  async function start(paths: Readonly<Record<string, string>>): Promise<void> {
    const absolute = Object.entries({ DAS_HOME: 'user/.das', ...paths }).map(([name, path]) => [
      name,
      join(root, path),
    ]);
    const env = { ...Object.fromEntries(absolute), PATH: '/usr/bin', DAS_SLOTS: '1' } as Record<string, string>;
    jest.replaceProperty(process, 'env', env);
    const workers = createWorkers(env);
    await workers.onModuleInit().finally(() => workers.close());
  }

  it.each([
    [{ DAS_SCRIPT_READ_PATHS: 'missing' }, /^DAS_SCRIPT_READ_PATHS: \S+missing does not exist/],
    [{ DAS_SCRIPT_WRITE_PATHS: 'missing' }, /^DAS_SCRIPT_WRITE_PATHS: \S+missing does not exist/],
    [{ DAS_PIP_SOURCE: 'missing' }, /^DAS_PIP_SOURCE: \S+missing does not exist/],
    [{ DAS_SCRIPT_READ_PATHS: 'user' }, /^DAS_SCRIPT_READ_PATHS: .* DAS_HOME/],
    [{ DAS_SCRIPT_WRITE_PATHS: 'link' }, /^DAS_SCRIPT_WRITE_PATHS: .* DAS_HOME/],
    [{ DAS_SCRIPT_READ_PATHS: 'user', DAS_HOME: 'link/new' }, /DAS_HOME/],
    [{ DAS_SCRIPT_WRITE_PATHS: 'other', DAS_HOME: 'other/home' }, /DAS_HOME/],
    [{ DAS_SCRIPT_READ_PATHS: 'link/.das/log' }, /DAS_HOME/],
    [{ DAS_SCRIPT_READ_PATHS: 'other', DAS_TOKEN_FILE: 'other/token' }, /DAS_TOKEN_FILE/],
    [{ DAS_TOKEN_FILE: 'public' }, /^DAS_TOKEN_FILE: .* settings that every user may read/],
    [{ LD_LIBRARY_PATH: 'user' }, /^DAS_HOME: .* programs and libraries/],
    [{ DAS_SCRIPT_READ_PATHS: 'user/data/in', DAS_SCRIPT_WRITE_PATHS: 'user/data' }, /scripts could replace it/],
  ])('stop the start with %p', (paths, reason) => expect(start(paths)).rejects.toThrow(reason));

  it('can be next to the home', () => start({ DAS_SCRIPT_READ_PATHS: 'user/data' }));
});

it('nodes with the same DAS_SCRATCH have separate folders, because each deletes what it finds at its start', () => {
  expect(getScratchFolder(loadConfig(executorConfig, { DAS_SCRATCH: '/fast' }), 'n1')).toBe('/fast/n1');
});

describe('the default homes of clusters', () => {
  it('are hidden below XDG_STATE_HOME too', async () => {
    const state = createTestFolder();
    const env = { XDG_STATE_HOME: state, DAS_HOME: createTestFolder(), DAS_ALLOW_OWN: 'true' };
    const access = await openFolderAccess(loadConfig(executorConfig, env), env, node, 'bwrap');
    expect((await access.checkRules(join(state, 'das/other-host/token')))?.message).toContain('always hidden');
  });
});
