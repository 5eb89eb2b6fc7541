import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir, userInfo } from 'node:os';
import { basename, delimiter, join } from 'node:path';
import { type Server, findStablePort } from '@das/embedded-servers';
import { guard } from './guard.js';
import { needs } from './run.js';

const program = [...(process.env['PATH'] ?? '').split(delimiter), '/usr/sbin']
  .map((folder) => join(folder, 'mosquitto'))
  .find((file) => existsSync(file));

/** A running mosquitto. It accepts only the user `das` with the password `token`. `stop` also removes its files. */
export interface Mosquitto extends Server {
  readonly token: string;
}

/**
 * Starts mosquitto on a free port, with the settings that docs/guides/cluster/networks.md#mqtt recommends. `settings` are further lines of its configuration. The
 * broker also stops if this process is killed. `enter` can put its command into a network namespace.
 * @throws Error if mosquitto is missing or exits.
 */
export async function startMosquitto(
  settings: readonly string[] = [],
  enter = (words: string[]): string[] => words,
): Promise<Mosquitto> {
  if (program === undefined) throw new Error('mosquitto is not installed; run `sudo apt-get install mosquitto`');
  const dir = await mkdtemp(join(tmpdir(), 'das-mosquitto-'));
  const port = await findStablePort();
  const token = `token-of-${basename(dir)}`;
  const config = await writeConfig(dir, token, [`listener ${port} 127.0.0.1`, ...settings]);
  let child: ChildProcess | undefined;
  const broker = {
    url: `mqtt://127.0.0.1:${port}`,
    port,
    token,
    get pid() {
      return child?.pid;
    },
    kill: async () => void (child?.kill('SIGKILL') && (await once(child, 'exit'))),
    restart: async () => {
      await broker.kill();
      const [file = '', ...words] = enter([program, '-c', config]);
      child = spawn(file, words, { stdio: ['ignore', 'ignore', 'pipe'] });
      await waitUntilRunning(child);
    },
    stop: async () => {
      await broker.kill();
      await Promise.all([release(), rm(dir, { recursive: true, force: true })]);
    },
  };
  await broker.restart();
  const release = guard(broker, 'TERM');
  return broker;
}

async function writeConfig(dir: string, token: string, settings: readonly string[]): Promise<string> {
  const config = join(dir, 'mosquitto.conf');
  const passwords = join(dir, 'passwords');
  execFileSync('mosquitto_passwd', ['-b', '-c', passwords, 'das', token], { stdio: 'pipe' });
  const recommended = [
    'set_tcp_nodelay true',
    'max_queued_messages 10000',
    'max_inflight_messages 1000',
    'max_packet_size 4194304',
  ];
  const lines = [`user ${userInfo().username}`, `password_file ${passwords}`, ...recommended, ...settings];
  await writeFile(config, `${lines.join('\n')}\n`);
  return config;
}

function waitUntilRunning(child: ChildProcess): Promise<void> {
  return new Promise((resolve, reject) => {
    let log = '';
    child.stderr?.on('data', (data: Buffer) => {
      log = (log + data.toString()).slice(-2_000);
      if (log.includes(' running')) resolve();
    });
    child.once('close', () => reject(new Error(`mosquitto has exited: ${log}`)));
  });
}

/**
 * Starts mosquitto before the tests of a file or `describe`, and removes it after them. Returns a function that returns the broker. That
 * function can be called in tests and hooks.
 */
export function mosquittoServer(): () => Mosquitto {
  needs('mosquitto');
  let broker: Mosquitto | undefined;
  beforeAll(async () => {
    broker = await startMosquitto();
  }, 20_000);
  afterAll(() => broker?.stop());
  return () => {
    if (broker === undefined) throw new Error('mosquitto has not started; call the function in tests and hooks only');
    return broker;
  };
}
