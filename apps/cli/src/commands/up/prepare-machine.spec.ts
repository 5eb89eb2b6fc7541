import { createTestFolder } from '@das/testing/folder';
import { prepareMachine } from './prepare-machine.js';

describe('prepareMachine', () => {
  afterEach(() => jest.restoreAllMocks());

  /** Hides the programs of this machine from all searches. */
  function hidePrograms(): void {
    const fs = process.getBuiltinModule('node:fs');
    jest.spyOn(fs, 'accessSync').mockImplementation(() => {
      throw new Error('ENOENT');
    });
    jest.spyOn(fs.promises, 'realpath').mockRejectedValue(new Error('ENOENT'));
  }

  it('names all missing programs, after the clone has tried to install them', async () => {
    const [env, installPackages] = [{ HOME: createTestFolder() }, jest.fn(() => false)];
    hidePrograms();
    await expect(prepareMachine({ env, installPackages }, 'up')).rejects.toMatchObject({
      message: expect.stringContaining('lacks nats-server, Postgres and bubblewrap'),
      hint: expect.stringMatching(/nats-server postgresql\S* bubblewrap/),
    });
    expect(installPackages.mock.calls).toEqual([[['nats-server', 'postgresql', 'bubblewrap']]]);
  });

  it('asks for no bubblewrap on a machine without slots', async () => {
    const env = { HOME: createTestFolder(), DAS_SLOTS: '0' };
    hidePrograms();
    await expect(prepareMachine({ env }, 'up')).rejects.toThrow('lacks nats-server and Postgres;');
  });

  it('needs no server to join, or if the settings name other servers', async () => {
    hidePrograms();
    await prepareMachine({ env: {} }, 'join');
    await prepareMachine({ env: { DAS_MQTT_URL: 'mqtt://broker', DAS_DATABASE_URL: 'postgres://db' } }, 'up');
  });

  it.each([
    ['darwin', 'virtual machine'],
    ['win32', 'WSL 2'],
  ] as const)('refuses to start a node on %s', async (platform, advice) => {
    const real = process.platform;
    Object.defineProperty(process, 'platform', { value: platform });
    const refusal = prepareMachine({ env: {} }, 'join');
    Object.defineProperty(process, 'platform', { value: real });
    await expect(refusal).rejects.toMatchObject({ hint: expect.stringMatching(`DAS_URL.*${advice}`) });
  });
});
