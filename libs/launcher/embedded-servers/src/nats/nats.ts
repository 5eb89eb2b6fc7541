import { type ChildProcess, spawn } from 'node:child_process';
import { chmod, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { limits } from '@das/contracts';
import { endProcess } from '@das/cluster-home';
import { formatAddress, getErrorMessage, startLimitMs, toLocalHost, tryRepeatedly } from '@das/kernel';
import {
  StartError,
  SystemClock,
  createId,
  findProgram,
  installCommand,
  readEnvironment,
  waitUntil,
} from '@das/platform/basics';
import { createServerEnvironment } from '../processes/server-environment.js';
import type { Server } from '../processes/server-watch.js';
import { findStablePort } from '../processes/ports.js';
import { readNatsInfo } from './probe.js';

export interface NatsServerOptions {
  /** Folder for the configuration and the log. It is created if it is missing (mode 0700), and is not deleted when the server stops. */
  readonly dir: string;
  /** @default a free port */
  readonly port?: number;
  /** Address to listen on. @default 127.0.0.1 */
  readonly host?: string;
  /** Returns the address for the next start, which then replaces `host`. */
  readonly getHost?: (() => string) | undefined;
  /** Token that clients must send. @default a new random one */
  readonly token?: string;
  /** Returns the configuration of accounts and TLS, which replaces the token. It is called for each start. */
  readonly renderAccess?: ((dir: string) => Promise<string>) | undefined;
  /** Returns the configuration that joins the server to others. It overrides other settings, and is called for each start. */
  readonly renderRoutes?: (() => string) | undefined;
  /** Path of the program. @default `nats-server` on PATH */
  readonly binary?: string;
  /** Folders that are searched after the PATH. @default the folders for the environment of this process */
  readonly further?: readonly string[];
}

/** A NATS server that this process started. */
export interface NatsServer extends Server {
  readonly token: string;
}

/** Maximum time for a server to exit after SIGTERM (ms). After that, it is killed. */
const stopMaxMs = 5_000;
const probeEveryMs = 20;
/** Number of free ports to try. The first tries can fail, because another program can take a free port before the server uses it. */
const portTriesMax = 5;

/**
 * Starts a NATS server and resolves when it accepts connections. Its token is in a file that only this user can read.
 * @throws StartError if the program is not found, the port is in use, or the server does not start. After an error, no process is running.
 */
export async function startNatsServer(options: NatsServerOptions): Promise<NatsServer> {
  const binary = options.binary ?? findNatsServer(readEnvironment().PATH, options.further);
  const settings = { host: '127.0.0.1', token: createId() + createId(), ...options, binary };
  await mkdir(settings.dir, { recursive: true, mode: 0o700 });
  const start = async (): Promise<NatsProcess> => {
    const server = new NatsProcess({ ...settings, port: options.port ?? (await findStablePort(settings.host)) });
    await server.start();
    return server;
  };
  const isRetryable = (error: unknown) => options.port === undefined && error instanceof PortInUseError;
  return tryRepeatedly(start, { triesMax: portTriesMax, isRetryable });
}

type Settings = NatsServerOptions &
  Required<Omit<NatsServerOptions, 'renderAccess' | 'renderRoutes' | 'getHost' | 'further'>>;

class NatsProcess implements NatsServer {
  readonly port: number;
  readonly token: string;
  readonly #clock = new SystemClock();
  #child: ChildProcess | undefined;

  constructor(private readonly settings: Settings) {
    this.port = settings.port;
    this.token = settings.token;
  }

  get url(): string {
    return `${this.settings.renderAccess ? 'tls' : 'nats'}://${formatAddress(toLocalHost(this.#host), this.port)}`;
  }
  get #host(): string {
    return this.settings.getHost?.() ?? this.settings.host;
  }

  get pid(): number | undefined {
    return this.#child?.pid;
  }

  /** Starts the server with a unique name. When a server replies on the port, its name shows whether it is this server or another one. */
  async start(): Promise<void> {
    const name = `das-${createId()}`;
    const file = join(this.settings.dir, 'nats.conf');
    const access = await this.settings.renderAccess?.(this.settings.dir);
    const host = this.#host;
    await writeFile(file, formatConfig({ ...this.settings, host }, name, access), { mode: 0o600 });
    await chmod(file, 0o600);
    // The server gets its own process group, so Ctrl-C in the terminal reaches only the supervisor. The supervisor then stops the server
    // after the services.
    const child = spawn(this.settings.binary, ['--config', file], {
      env: createServerEnvironment(),
      stdio: ['ignore', 'ignore', 'pipe'],
      detached: true,
    });
    this.#child = child;
    let output = '';
    child.stderr?.on('data', (text: Buffer) => (output = (output + text.toString()).slice(-2_000)));
    const onExit = (): void => {
      if (this.#child === child) this.#child = undefined;
    };
    child.once('exit', onExit);
    child.once('error', (error) => {
      output += getErrorMessage(error);
      // If the system could not start the process, there is no exit event. So the exit is handled here.
      if (child.pid === undefined) onExit();
    });
    try {
      await this.#waitUntilReady(name, toLocalHost(host), child, () => output);
    } catch (error) {
      await this.kill();
      throw error;
    }
  }

  stop(): Promise<void> {
    return endProcess(this.#child, 'SIGTERM', { clock: this.#clock, withinMs: stopMaxMs });
  }
  kill(): Promise<void> {
    return endProcess(this.#child, 'SIGKILL', { clock: this.#clock, withinMs: stopMaxMs });
  }

  async restart(): Promise<void> {
    await this.stop();
    await this.start();
  }

  async #waitUntilReady(name: string, host: string, child: ChildProcess, output: () => string): Promise<void> {
    const { port, dir } = this.settings;
    const isReady = async (): Promise<boolean> => {
      const info = await readNatsInfo(host, port, this.#clock);
      if (info?.server_name === name) return true;
      if (info !== undefined) throw new PortInUseError(`port ${port} is in use by another NATS server`);
      if (this.#child !== child) throw toStartError(output(), port, dir);
      return false;
    };
    if (await waitUntil(isReady, { clock: this.#clock, withinMs: startLimitMs, everyMs: probeEveryMs })) return;
    throw new StartError(`nats-server did not accept connections on port ${port} within ${startLimitMs / 1000} s`, {
      hint: `see ${join(dir, 'nats.log')}`,
    });
  }
}

class PortInUseError extends StartError {
  constructor(message: string) {
    super(message, { hint: 'choose another port' });
  }
}

function toStartError(output: string, port: number, dir: string): StartError {
  if (/address already in use/.test(output)) return new PortInUseError(`port ${port} is in use`);
  const reason = output.trim().split('\n').at(-1) ?? '';
  return new StartError(`nats-server exited during its start: ${reason || 'it printed no error'}`, {
    hint: `see ${join(dir, 'nats.log')}`,
  });
}

/** Lines that the configuration of every NATS server of a cluster needs. */
export const requiredNatsSettings = [
  `max_payload: ${limits.payloadBytesMax}`,
  // By default, the server keeps the queue subscriptions of a connection that was cut for minutes, and requests to them get no reply.
  'ping_interval: "5s"',
];

/** Returns the text of the configuration file. Strings are written as JSON, which the NATS format accepts. */
function formatConfig(
  { dir, host, port, token, renderRoutes }: Settings,
  name: string,
  access: string | undefined,
): string {
  const text = JSON.stringify;
  return [
    `server_name: ${text(name)}`,
    `host: ${text(host)}`,
    `port: ${port}`,
    ...requiredNatsSettings,
    access ?? `authorization { token: ${text(token)} }`,
    `log_file: ${text(join(dir, 'nats.log'))}`,
    renderRoutes?.() ?? '',
  ].join('\n');
}

/** Returns the path of the `nats-server` program. @throws StartError with instructions for installing it. */
export function findNatsServer(path: string | undefined, further?: readonly string[]): string {
  const file = findProgram('nats-server', path ?? '', further);
  if (file !== undefined) return file;
  throw new StartError('nats-server is not installed', {
    hint: installCommand,
  });
}
