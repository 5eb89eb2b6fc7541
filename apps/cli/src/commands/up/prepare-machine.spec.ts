import { Readable } from 'node:stream';
import { createTestFolder } from '@das/testing/folder';
import { startTestServer } from '@das/testing/http';
import { createContext } from '../../context.js';
import type { ProcessIo } from '../../process-io.js';
import { prepareMachine } from './prepare-machine.js';

function prepare(settings: ProcessIo['env'], command: 'up' | 'join', more: Partial<ProcessIo> = {}): Promise<void> {
  const env = { DAS_PROGRAMS_DIR: createTestFolder(), DAS_PYTHON: 'python3', ...settings };
  const io = { env, err: () => undefined, onInterrupt: () => () => undefined, ...more };
  return prepareMachine(createContext(io as ProcessIo, {}), command);
}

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

  it('names all missing programs and one short command, without a terminal', async () => {
    hidePrograms();
    await expect(prepare({}, 'up')).rejects.toMatchObject({
      message: expect.stringContaining('lacks Postgres 17, bubblewrap and nats-server;'),
      hint: 'das doctor --install',
    });
  });

  it.each([
    ['\n', 'a download has failed'],
    ['n\n', 'this machine lacks'],
  ])('asks on a terminal, and follows the answer %j', async (answer, message) => {
    const env = { DAS_CONDA_MIRROR: await startTestServer((_, response) => response.writeHead(404).end()) };
    hidePrograms();
    await expect(prepare(env, 'up', { terminal: true, stdin: Readable.from([answer]) })).rejects.toThrow(message);
  });

  it('asks for no bubblewrap on a machine without slots', async () => {
    hidePrograms();
    await expect(prepare({ DAS_SLOTS: '0' }, 'up')).rejects.toThrow('lacks Postgres 17 and nats-server;');
  });

  it('needs no server to join, or if the settings name other servers', async () => {
    hidePrograms();
    await prepare({}, 'join');
    await prepare({ DAS_MQTT_URL: 'mqtt://broker', DAS_DATABASE_URL: 'postgres://db' }, 'up');
  });

  it.each([
    ['darwin', 'virtual machine'],
    ['win32', 'WSL 2'],
  ] as const)('refuses to start a node on %s', async (platform, advice) => {
    const real = process.platform;
    Object.defineProperty(process, 'platform', { value: platform });
    const refusal = prepare({}, 'join');
    Object.defineProperty(process, 'platform', { value: real });
    await expect(refusal).rejects.toMatchObject({ hint: expect.stringMatching(`DAS_URL.*${advice}`) });
  });
});
