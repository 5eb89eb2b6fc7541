import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import type { ServerRecord } from '@das/contracts';
import { type ByServer, endProcess, getServerLog, hasExited, signalProcess } from '@das/cluster-home';
import type { Clock } from '@das/kernel';
import { waitUntil } from '@das/platform/basics';
import {
  type PostgresAccount,
  type Server,
  type WatchOptions,
  WatchedServer,
  createServerEnvironment,
  findRunningPostgres,
  listServerFiles,
  openLog,
  removeStaleLock,
  serverPorts,
} from '@das/embedded-servers';
import { formatUrl, listEtcdArguments } from './configuration.js';
import type { ServerPrograms } from './programs.js';

/** Times after which a program that does not stop is killed (ms). */
const stopMs = { patroni: 15_000, etcd: 5_000, postgres: 5_000 } as const;

/** Stops a Postgres whose Patroni was killed. Without Patroni, nothing would demote it. */
export async function stopOrphanedPostgres(home: string, { clock }: Pick<WatchOptions, 'clock'>): Promise<void> {
  const find = () => findRunningPostgres(listServerFiles(home).data);
  // SIGINT waits for the standbys, and SIGQUIT for nothing.
  for (const signal of ['SIGINT', 'SIGQUIT'] as const) {
    const pid = await find();
    if (pid === undefined) return;
    signalProcess(pid, signal);
    await waitUntil(async () => (await find()) === undefined, { clock, withinMs: stopMs.postgres });
  }
}

/** The etcd and the Patroni of this machine. Once they are started, they are restarted whenever they exit. */
export class ServerProcesses {
  readonly running: ByServer<WatchedServer> = {};

  constructor(
    private readonly home: string,
    private readonly tools: { readonly programs: ServerPrograms; readonly account: PostgresAccount },
    private readonly watch: WatchOptions,
  ) {}

  /** Whether etcd has run on this machine before. */
  get hasEtcdData(): boolean {
    return existsSync(join(listServerFiles(this.home).etcd, 'member', 'wal'));
  }

  startEtcd(record: ServerRecord): Promise<void> {
    const args = listEtcdArguments(record, record.members, listServerFiles(this.home));
    return this.#start('etcd', record.address, async () => args);
  }

  startPatroni({ address }: ServerRecord): Promise<void> {
    const { data, patroni } = listServerFiles(this.home);
    return this.#start('patroni', address, () => removeStaleLock(data).then(() => [patroni]));
  }

  /** Patroni stops first, because it needs etcd to give up its lease. */
  async stop(): Promise<void> {
    await this.running.patroni?.stop();
    await stopOrphanedPostgres(this.home, this.watch);
    await this.running.etcd?.stop();
  }

  async #start(name: 'etcd' | 'patroni', address: string, listArguments: () => Promise<string[]>): Promise<void> {
    if (this.running[name]) return;
    const { programs, account } = this.tools;
    const logFile = getServerLog(this.home, name);
    const process = new ServerProcess({
      url: formatUrl(address, serverPorts[name]),
      logFile,
      clock: this.watch.clock,
      stopMs: stopMs[name],
      prepare: async () => account.createCommand(programs[name], await listArguments()),
    });
    await process.restart();
    this.running[name] = new WatchedServer(name, process, this.watch, logFile);
    this.watch.onChange();
  }
}

interface Program {
  readonly url: string;
  readonly logFile: string;
  readonly clock: Clock;
  /** Time after SIGTERM until the program is killed (ms). */
  readonly stopMs: number;
  /** Returns the command. It is called for each start. */
  readonly prepare: () => Promise<ReturnType<PostgresAccount['createCommand']>>;
}

/** etcd or Patroni. A start does not wait until the program is ready, because that can depend on other machines. */
class ServerProcess implements Server {
  #child: ChildProcess | undefined;

  constructor(private readonly program: Program) {}

  get url(): string {
    return this.program.url;
  }
  get port(): number {
    return Number(new URL(this.url).port);
  }
  get pid(): number | undefined {
    return this.#child && !hasExited(this.#child) ? this.#child.pid : undefined;
  }

  stop(): Promise<void> {
    return endProcess(this.#child, 'SIGTERM', { clock: this.program.clock, withinMs: this.program.stopMs });
  }
  kill(): Promise<void> {
    return endProcess(this.#child, 'SIGKILL', { clock: this.program.clock, withinMs: this.program.stopMs });
  }

  async restart(): Promise<void> {
    await this.stop();
    const { file, args, ...as } = await this.program.prepare();
    const log = openLog(this.program.logFile);
    const env = createServerEnvironment();
    this.#child = spawn(file, args, { ...as, env, cwd: '/', stdio: ['ignore', log, log], detached: true });
    await once(this.#child, 'spawn').finally(() => closeSync(log));
  }
}
