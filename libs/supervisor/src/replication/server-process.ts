import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync } from 'node:fs';
import type { Clock } from '@das/kernel';
import { openLog } from '../processes/log-file.js';
import type { PostgresAccount } from '../postgres/account.js';
import { createServerEnvironment } from '../processes/server-environment.js';
import { endProcess, hasExited } from '../processes/process-identity.js';
import type { Server } from '../server-watch.js';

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
export class ServerProcess implements Server {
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
