import { execFile } from 'node:child_process';
import { homedir } from 'node:os';
import { isAbsolute, join } from 'node:path';
import { promisify } from 'node:util';
import { getErrorMessage, succeeds, createValueError } from '@das/kernel';
import { UsageError } from '../../core/parse.js';
import type { ProcessIo } from '../../process-io.js';

/** One service of the system or of the user, and the programs of systemd that manage it. */
export class SystemdService {
  readonly unit: string;
  readonly file: string;
  readonly #scope: readonly string[];

  /** @throws UsageError if the name is invalid. */
  constructor(
    name: string,
    readonly isSystem: boolean,
    private readonly env: ProcessIo['env'],
  ) {
    if (!/^\w[\w-]{0,99}$/.test(name))
      throw createValueError(name, 'the name of a service', '--name', 'up to 100 letters, digits, _ and -');
    const { XDG_CONFIG_HOME: config = '', HOME: user } = env;
    const userFolder = join(isAbsolute(config) ? config : join(user || homedir(), '.config'), 'systemd', 'user');
    this.unit = `${name}.service`;
    this.file = join(isSystem ? '/etc/systemd/system' : userFolder, this.unit);
    this.#scope = isSystem ? [] : ['--user'];
  }

  /** Returns a command of `systemctl` for this service, as a person types it. */
  formatControl(words: string): string {
    return ['systemctl', ...this.#scope, words, this.unit].join(' ');
  }

  /** The command that shows the messages of the service. */
  get journalCommand(): string {
    return `journalctl ${this.isSystem ? '--unit' : '--user-unit'} ${this.unit}`;
  }

  /** Runs `systemctl`, and returns its output. @throws Error with the message of the program. */
  control(...args: string[]): Promise<string> {
    return this.#run('systemctl', [...this.#scope, ...args]);
  }

  /** @throws UsageError if systemd does not run, or does not manage services of this user. */
  async checkManager(): Promise<void> {
    await this.control('show', '--property=Version').catch((thrown: unknown) => {
      const otherwise = 'without systemd, use `das up --detach` or `das join --detach`';
      throw new UsageError(`systemd is not available (${getErrorMessage(thrown)})`, {
        hint: this.isSystem ? otherwise : `log in as this user without su or sudo, or add --system; ${otherwise}`,
      });
    });
  }

  /** Returns the file from which systemd has loaded a unit with this name, or an empty text. */
  findLoadedFile(): Promise<string> {
    return this.control('show', '--property=FragmentPath', '--value', this.unit);
  }

  /** Returns whether the main process runs. It does not while systemd waits for a restart. */
  async isRunning(): Promise<boolean> {
    return (await this.control('show', '--property=SubState', '--value', this.unit)) === 'running';
  }

  /** Lets the services of the user run without a login. Returns false if the machine does not permit this. */
  async enableLingering(user: string): Promise<boolean> {
    if (await succeeds(this.#run('loginctl', ['--no-ask-password', 'enable-linger', user]))) return true;
    // An administrator may have done it already.
    return (await this.#run('loginctl', ['show-user', '--property=Linger', user]).catch(() => '')) === 'Linger=yes';
  }

  async #run(program: string, args: readonly string[]): Promise<string> {
    try {
      return (await promisify(execFile)(program, args, { env: this.env })).stdout.trim();
    } catch (thrown) {
      const { code, stderr } = thrown as NodeJS.ErrnoException & { stderr?: string };
      const reason = code === 'ENOENT' ? 'not found' : stderr?.trim().split('\n')[0] || getErrorMessage(thrown);
      throw new Error(`${program}: ${reason}`, { cause: thrown });
    }
  }
}
