import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdirSync, readFileSync, readdirSync, readlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Ended, startProcess } from '../support/command-line.js';
import { repository } from '../support/harness.js';
import { orEmpty } from '../support/processes.js';

/** The test runner downloads programs that the system lacks, such as NATS. A machine with the system's root folder needs them too. */
const downloadFolders = (process.env['PATH'] ?? '').split(':').filter((path) => path.startsWith('/opt/das-programs/'));

const uids = { root: 0, ada: 1500, amy: 1501, bob: 1600, eve: 1601, carl: 1602 };
export type UserName = keyof typeof uids;

interface MachineOptions {
  readonly folder: string;
  /** The folder that the machine has as /home. */
  readonly homes: string;
  /** Without it, the machine has the programs of this one, and `das`. */
  readonly root?: string;
  readonly hostsFile: string;
  readonly user: UserName;
  readonly env?: NodeJS.ProcessEnv;
}

/** A machine with its own network, processes, mounts and name. It needs root, and ends with this process at the latest. */
export class Machine {
  #first!: ChildProcess;
  #pid = 0;

  constructor(
    readonly name: string,
    readonly options: MachineOptions,
  ) {}

  /** The first process, as the test sees it. */
  get pid(): number {
    return this.#pid;
  }

  async boot(): Promise<this> {
    const { folder, homes, root, hostsFile } = this.options;
    for (const path of [folder, homes]) mkdirSync(path, { recursive: true });
    chmodSync(homes, 0o755);
    writeFileSync(join(folder, 'hosts'), hostsFile);
    const script = ['bash', join(__dirname, 'boot-machine.sh'), this.name, folder, homes, ...(root ? [root] : [])];
    const first = spawn('unshare', ['-mnuipf', '--mount-proc', '--kill-child', ...script], {
      env: {
        PATH: '/usr/sbin:/usr/bin:/sbin:/bin',
        DAS_TEST_RUN: process.env['DAS_TEST_RUN'],
        CLONE: repository,
        NODE_JS: process.execPath,
      },
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    this.#first = first;
    await Promise.race([
      once(first.stdout, 'data'),
      once(first, 'exit').then(() => Promise.reject(new Error('no boot'))),
    ]);
    this.#pid = Number(readFileSync(`/proc/${first.pid}/task/${first.pid}/children`, 'utf8'));
    return this;
  }

  /** Starts a line of bash in the home of a user. */
  start(line: string, user = this.options.user): ReturnType<typeof startProcess> {
    const home = user === 'root' ? '/root' : `/home/${user}`;
    const account = ['setpriv', `--reuid=${uids[user]}`, `--regid=${uids[user]}`, '--clear-groups'];
    const enter = ['nsenter', '-t', String(this.#pid), '-m', '-n', '-u', '-i', '-p'];
    const env = {
      ...this.options.env,
      PATH: ['/home/.bin:/usr/sbin:/usr/bin:/bin', ...(this.options.root ? [] : downloadFolders)].join(':'),
      HOME: home,
      LANG: 'C.UTF-8',
      DAS_SEND_VARIABLES: 'all',
      DAS_PG_BIN: process.env['DAS_PG_BIN'],
      DAS_TEST_RUN: process.env['DAS_TEST_RUN'],
    };
    // Without its own session, a prompt would appear on the terminal of the test.
    return startProcess([...enter, ...account, 'setsid', '--wait', 'bash', '-c', `cd\n${line}`], '/', env);
  }

  readonly shell = (line: string, user?: UserName): Promise<Ended> => this.start(line, user).ended;

  /** Resolves with the output of a line. @throws Error if the line fails. */
  async run(line: string, user?: UserName): Promise<string> {
    const { code, stdout, stderr } = await this.shell(`set -e\n${line}`, user);
    if (code !== 0) throw new Error(`${this.name}: ${line}: ${stdout}${stderr}`);
    return stdout.trim();
  }

  /** Returns the processes of a user on this machine, including those in its inner namespaces. */
  listProcesses(user = this.options.user): { pid: number; command: string }[] {
    const own = readlinkSync(`/proc/${this.#pid}/ns/net`);
    const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name));
    return pids.flatMap((pid) =>
      orEmpty(() => {
        const isOfUser = readFileSync(`/proc/${pid}/status`, 'utf8').includes(`\nUid:\t${uids[user]}\t`);
        if (!isOfUser || readlinkSync(`/proc/${pid}/ns/net`) !== own) return [];
        return [
          { pid: Number(pid), command: readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ').trim() },
        ];
      }),
    );
  }

  /** Signals the processes of a user whose command matches. Returns their number. */
  signal(signal: NodeJS.Signals, pattern = /./, user?: UserName): number {
    const found = this.listProcesses(user).filter(({ command }) => pattern.test(command));
    return found.flatMap(({ pid }) => orEmpty(() => [process.kill(pid, signal)])).length;
  }

  /** Ends all processes at once. */
  async switchOff(): Promise<void> {
    if (this.#first.exitCode !== null || this.#first.signalCode !== null) return;
    const exited = once(this.#first, 'exit');
    this.#first.stdin?.end();
    await exited;
  }
}
