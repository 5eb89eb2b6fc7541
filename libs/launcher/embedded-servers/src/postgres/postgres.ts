import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { chown, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { promisify } from 'node:util';
import { moveIntoPlace } from '@das/atomic-fs';
import { endProcess, hasExited } from '@das/cluster-home';
import { startLimitMs, tryRepeatedly } from '@das/kernel';
import { SystemClock, createId, readEnvironment, replaceFile, sleep } from '@das/platform/basics';
import { freePort } from '../processes/ports.js';
import { appendLog } from '../processes/log-file.js';
import { createServerEnvironment } from '../processes/server-environment.js';
import type { Server } from '../processes/server-watch.js';
import { type PostgresAccount, checkUserName, findPostgresAccount } from './account.js';
import { findPostgres, findPostgresOfVersion, readProgramVersion } from './binaries.js';
import {
  listDataFolders,
  readDataVersion,
  removeStaleLock,
  settleConversion,
  useBuiltInTimeZone,
} from './data-folder.js';
import {
  createListenSettings,
  createNodeRoleStatements,
  createServerSettings,
  nodeRole,
  superuser,
} from './settings.js';
import { socketPort } from './socket-folder.js';
import { type ProgramFailure, explainProgramFailure } from '../core/program-failure.js';

const run = promisify(execFile);

const stopTimeoutMs = 30_000;
/** Number of free ports to try. The first tries can fail, because another program can take a free port before Postgres uses it. */
const freePortTries = 5;
/**
 * Maximum number of tries to restart the server after a kill. The first tries can fail, because the sessions of the killed server use its
 * shared memory for a short time.
 */
const endingTriesMax = 50;
const endingWaitMs = 100;
/** The log line that shows that the server accepts connections. A standby writes the line with `read-only`. */
const readyLine = /ready to accept (connections|read-only connections)/;
/** Number of log lines that are kept to explain a failed start. */
const logLinesMax = 50;

export interface PostgresOptions {
  /**
   * Folder for all files of this server: `data/`, `password` and `node-password` (0600), and `postgres.log`. It is created if it is
   * missing.
   */
  readonly dir: string;
  /**
   * Private folder for a Unix socket. If it is set, the server does not listen on TCP. The folder must exist. The user that runs Postgres
   * becomes its owner.
   */
  readonly socketFolder?: string;
  /** TCP port on 127.0.0.1. If it is omitted or 0, a free port is chosen. */
  readonly port?: number;
  /** Folder with `initdb` and `postgres` (DAS_PG_BIN). Data of another version uses its own programs. @default the programs that {@link findPostgres} finds */
  readonly bin?: string | undefined;
  /** Folders that are searched after the PATH. @default the folders for the environment of this process */
  readonly further?: readonly string[];
  /** Settings that override the defaults, for example `wal_level` for a server with a standby. */
  readonly settings?: Readonly<Record<string, string | number>>;
  /** Receives the URL of the nodes before the slow steps of the start. Only a server with `socketFolder` knows it so early. */
  readonly onUrl?: (url: string) => void;
  /** Receives the process ID of the server before it is ready. */
  readonly onSpawn?: (pid: number) => void;
}

export interface PostgresServer extends Server {
  /**
   * URL with which the nodes log in. Their database user owns the database and is not a superuser. The URL contains the password, so never
   * log it.
   */
  readonly url: string;
  /** URL with which the superuser logs in. It contains the password, so never log it. */
  readonly adminUrl: string;
  /** Process ID of the server's main process. 0 while the server is not running. */
  readonly pid: number;
}

/**
 * Starts a Postgres server with password authentication and fsync. It listens only on 127.0.0.1 or on a Unix socket. The data folder is
 * created if it is missing. Later starts use it again. After `signal`, a complete data folder remains, but no server starts.
 * @throws Error with the reason: the port or the data folder is in use, or programs are missing. After an error, no process is running.
 */
export async function startPostgres(options: PostgresOptions, signal?: AbortSignal): Promise<PostgresServer> {
  const server = new LocalPostgres(options);
  await server.prepare();
  signal?.throwIfAborted();
  await server.start();
  return server;
}

class LocalPostgres implements PostgresServer {
  port = 0;
  #process: ChildProcess | undefined;
  #account!: PostgresAccount;
  #bin = '';
  #version = 0;
  #password = '';
  #nodePassword = '';
  readonly #clock = new SystemClock();

  constructor(private readonly options: PostgresOptions) {}

  get url(): string {
    return this.#createUrl(nodeRole, this.#nodePassword);
  }
  get adminUrl(): string {
    return this.#createUrl(superuser, this.#password);
  }
  get pid(): number {
    const child = this.#process;
    // After the server has exited, its process ID can belong to another program.
    return child === undefined || hasExited(child) ? 0 : (child.pid ?? 0);
  }
  get #data(): string {
    return listDataFolders(this.options.dir).data;
  }

  #createUrl(user: string, password: string): string {
    const { socketFolder } = this.options;
    const login = `postgres://${user}:${password}@`;
    if (socketFolder === undefined) return `${login}127.0.0.1:${this.port}/postgres`;
    return `${login}/postgres?host=${encodeURIComponent(socketFolder)}`;
  }

  /** Finds the programs of Postgres and the user that runs them. Creates the data folder and the database user of the nodes. */
  async prepare(): Promise<void> {
    await mkdir(this.options.dir, { recursive: true, mode: 0o711 });
    await settleConversion(this.options.dir);
    const stored = await readDataVersion(this.options.dir);
    const search = { bin: this.options.bin, path: readEnvironment()['PATH'], further: this.options.further };
    this.#bin = await (stored === undefined ? findPostgres(search) : findPostgresOfVersion(stored, search));
    this.#account = await findPostgresAccount(join(this.#bin, 'postgres'), this.options.dir);
    this.#version = stored ?? (await readProgramVersion(this.#bin));
    const { owner } = this.#account;
    if (owner && this.options.socketFolder !== undefined) await chown(this.options.socketFolder, owner.uid, owner.gid);
    const known = (await readFile(this.#nodePasswordFile, 'utf8').catch(() => '')).trim();
    this.#nodePassword = known || createId();
    if (this.options.socketFolder !== undefined) this.options.onUrl?.(this.url);
    await (stored === undefined ? this.#initialise() : useBuiltInTimeZone(this.#data));
    this.#password = (await readFile(this.#passwordFile, 'utf8')).trim();
    if (stored === undefined || known === '') await this.#createNodeRole();
  }

  async start(): Promise<void> {
    const fixed = this.options.port ?? 0;
    if (this.options.socketFolder !== undefined) {
      this.port = socketPort;
      return this.#startOnce();
    }
    const start = async (): Promise<void> => {
      this.port = this.port || fixed || (await freePort('127.0.0.1'));
      await this.#startOnce();
    };
    const isRetryable = (thrown: unknown) => thrown instanceof PortInUseError && fixed === 0;
    await tryRepeatedly(start, { triesMax: freePortTries, isRetryable, beforeRetry: () => (this.port = 0) });
  }

  /** Requests a fast shutdown, which rolls back open transactions. */
  stop(): Promise<void> {
    return this.#end(this.#process, 'SIGINT');
  }
  kill(): Promise<void> {
    return this.#end(this.#process, 'SIGKILL');
  }
  async restart(): Promise<void> {
    await this.stop();
    await tryRepeatedly(() => this.#startOnce(), {
      triesMax: endingTriesMax,
      isRetryable: (thrown) => thrown instanceof SharedMemoryInUseError,
      beforeRetry: () => sleep(this.#clock, endingWaitMs),
    });
  }

  get #passwordFile(): string {
    return join(this.options.dir, 'password');
  }
  get #nodePasswordFile(): string {
    return join(this.options.dir, 'node-password');
  }

  /**
   * Creates the data folder under a temporary name, and renames it when it is complete. So an interrupted start leaves no incomplete data
   * folder.
   */
  async #initialise(): Promise<void> {
    checkUserName();
    this.#password = createId();
    const fresh = join(this.options.dir, 'data.new');
    const passwordCopy = join(this.options.dir, 'password.initdb');
    await rm(fresh, { recursive: true, force: true });
    await mkdir(fresh, { mode: 0o700 });
    await replaceFile(this.#passwordFile, `${this.#password}\n`);
    await rm(passwordCopy, { force: true });
    await writeFile(passwordCopy, `${this.#password}\n`, { mode: 0o600 });
    const { owner } = this.#account;
    if (owner) for (const path of [fresh, passwordCopy]) await chown(path, owner.uid, owner.gid);
    try {
      const login = ['--username', superuser, '--auth=scram-sha-256', `--pwfile=${passwordCopy}`];
      await this.#run('initdb', ['--pgdata', fresh, ...login, '--encoding=UTF8', '--locale=C', '--no-sync']);
      await moveIntoPlace(fresh, this.#data);
    } finally {
      await rm(passwordCopy, { force: true });
      await rm(fresh, { recursive: true, force: true });
    }
  }

  /** Creates the database user of the nodes. The password file is written last. If it is missing, all steps are repeated. */
  async #createNodeRole(): Promise<void> {
    const password = this.#nodePassword;
    await removeStaleLock(this.#data);
    await this.#run(
      'postgres',
      ['--single', '-D', this.#data, 'postgres'],
      createNodeRoleStatements(password, this.#password),
    );
    await replaceFile(this.#nodePasswordFile, `${password}\n`);
  }

  /**
   * Runs a program and returns its standard output.
   * @throws Error with the error that the program reported. In single-user mode, this can be the error of a statement.
   */
  async #run(program: string, args: string[], input = ''): Promise<string> {
    const { file, args: all, ...as } = this.#account.createCommand(join(this.#bin, program), args);
    const running = run(file, all, { ...as, env: createServerEnvironment(), cwd: '/', timeout: startLimitMs });
    // If the program exits early, writing to its input fails. That error is ignored, because the output contains the reason.
    running.child.stdin?.on('error', () => undefined).end(input);
    const { stdout, stderr } = await running.catch((thrown: ProgramFailure) =>
      Promise.reject(new Error(`${program} failed: ${explainProgramFailure(thrown)}`)),
    );
    const failed = /^.*\b(?:ERROR|FATAL|PANIC): .*$/m.exec(stderr);
    if (failed) throw new Error(`${program} failed: ${failed[0]}`);
    return stdout;
  }

  async #startOnce(): Promise<void> {
    await removeStaleLock(this.#data);
    const { file, args, ...as } = this.#account.createCommand(join(this.#bin, 'postgres'), this.#createArguments());
    const env = createServerEnvironment();
    const child = spawn(file, args, { ...as, env, cwd: '/', stdio: ['ignore', 'ignore', 'pipe'], detached: true });
    this.#process = child;
    this.options.onSpawn?.(this.pid);
    // The output must always be read, even if the log cannot be written. Otherwise the pipe would become full and block the server.
    child.stderr.on('data', (text: Buffer) => appendLog(join(this.options.dir, 'postgres.log'), text));
    return this.#waitUntilReady(child, child.stderr);
  }

  /**
   * Resolves when the server accepts connections.
   * @throws Error with the reason, which {@link #explain} finds. After an error, the process has exited.
   */
  async #waitUntilReady(child: ChildProcess, stderr: Readable): Promise<void> {
    const logLines: string[] = [];
    const lines = createInterface({ input: stderr });
    const reason = await new Promise<string | undefined>((resolve) => {
      const cancel = this.#clock.callAfter(startLimitMs, () => resolve(`not ready after ${startLimitMs / 1000} s`));
      const end = (reason: string | undefined): void => {
        cancel();
        resolve(reason);
      };
      lines.on('line', (line) => {
        if (logLines.length < logLinesMax) logLines.push(line);
        if (readyLine.test(line)) end(undefined);
      });
      child.once('error', (error) => end(error.message));
      child.once('close', (code, signal) => end(`it exited (${code ?? signal})`));
    });
    if (reason === undefined) return;
    await this.#end(child, 'SIGKILL');
    throw this.#explain(logLines, reason);
  }

  #explain(logLines: string[], reason: string): Error {
    const text = logLines.join('\n');
    if (/could not bind|Address already in use/.test(text))
      return new PortInUseError(`port ${this.port} on 127.0.0.1 is in use; choose another port for Postgres`);
    if (/pre-existing shared memory block/.test(text))
      return new SharedMemoryInUseError(`the sessions of a killed Postgres still use ${this.#data}`);
    const other = /Is another postmaster \(PID (\d+)\)/i.exec(text);
    if (other) return new Error(`a Postgres (pid ${other[1]}) already runs in ${this.#data}; stop it first`);
    return new Error(`Postgres did not start: ${reason}${text && `\n${logLines.slice(-5).join('\n')}`}`);
  }

  #createArguments(): string[] {
    const { socketFolder, settings } = this.options;
    const all = {
      ...createListenSettings(this.port, socketFolder),
      ...createServerSettings(this.#version),
      ...settings,
    };
    return ['-D', this.#data, ...Object.entries(all).flatMap(([name, value]) => ['-c', `${name}=${value}`])];
  }

  #end(child: ChildProcess | undefined, signal: 'SIGINT' | 'SIGKILL'): Promise<void> {
    return endProcess(child, signal, { clock: this.#clock, withinMs: stopTimeoutMs });
  }
}

class PortInUseError extends Error {}
class SharedMemoryInUseError extends Error {}
