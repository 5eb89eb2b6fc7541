import { execFileSync } from 'node:child_process';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatShellWords, tryOr } from '@das/kernel';
import { until } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { afterFile, explainFailures } from '@das/testing/run';
import type { Machine } from '../ssh/machine.js';
import { network } from '../ssh/site.js';
import { type Ended, startProcess } from '../support/command-line.js';

/** Stops a step that hangs (ms). An emulated processor is 10 to 20 times slower than a real one. */
export const stepMsMax = 1_800_000;

export interface VirtualMachineOptions {
  /** The need of tools/test/needs.mjs that builds the image. */
  readonly system: 'debian-11' | 'debian-12' | 'debian-13';
  /** The last part of the address, from 10 to 99. */
  readonly number: number;
  /** The files of /dev/vdb and the following disks. */
  readonly disks: readonly string[];
}

type User = 'bob' | 'root';

/** Some cloud machines offer KVM without support by the processor (PVM). The kernel of Debian hangs there. */
const canUseKvm = (): boolean =>
  tryOr(() => {
    closeSync(openSync('/dev/kvm', 'r+'));
    return /\b(vmx|svm)\b/.test(readFileSync('/proc/cpuinfo', 'utf8'));
  }, false);

/**
 * Returns the options of QEMU for the processor. It emulates the vector instructions of newer models slowly. With `-icount`, an instruction
 * takes 1 ns on the clock of the machine. So its timeouts and periodic tasks are those of a slow computer, however busy the real one is.
 */
const chooseProcessor = (): string[] =>
  canUseKvm()
    ? ['-accel', 'kvm', '-cpu', 'host']
    : ['-accel', 'tcg,thread=single', '-cpu', 'Nehalem', '-icount', 'shift=0'];

const listLogs = 'find /home/bob/.local/state/das /home/bob/.cache/das/ssh/nodes -name "*.log" -o -path "*/run/log"';

/** A Debian with its own kernel and one core, in the network of a laptop. It ends with the test file. */
export class VirtualMachine {
  readonly #disk = join(createTestFolder(), 'disk');
  readonly #image: string;
  #qemu: ReturnType<typeof startProcess> | undefined;

  constructor(
    readonly name: string,
    private readonly laptop: Machine,
    private readonly options: VirtualMachineOptions,
  ) {
    this.#image = join(process.env['DAS_TEST_SYSTEMS']!, options.system);
  }

  get address(): string {
    return `${network}.${this.options.number}`;
  }

  /** Creates the disk and the network device, and boots the machine. */
  async create(): Promise<this> {
    const { name, address } = this;
    const base = ['-F', 'raw', '-b', join(this.#image, 'disk')];
    execFileSync('qemu-img', ['create', '-q', '-f', 'qcow2', ...base, this.#disk]);
    await this.laptop.run(
      `ip tuntap add ${name} mode tap; ip link set ${name} master br0 up; echo ${address} ${name} >>/etc/hosts`,
      'root',
    );
    afterFile(() => this.cutPower());
    explainFailures(() => this.#readLogs());
    await this.boot();
    return this;
  }

  /** Resolves when a user can log in. @throws Error with the console if QEMU ends first. */
  async boot(): Promise<void> {
    // Linux shares the cores between sessions, and the machine should not have to divide its share with the test.
    const enter = ['nsenter', '-t', String(this.laptop.pid), '-n', 'setsid', 'setpriv', '--pdeathsig', 'KILL'];
    // The table of translated code is large, and faster in huge pages.
    const env = { ...process.env, GLIBC_TUNABLES: 'glibc.malloc.hugetlb=1' };
    const qemu = startProcess([...enter, 'qemu-system-x86_64', ...this.#listArguments()], '/', env);
    this.#qemu = qemu;
    const hasEnded = (): boolean => (qemu.child.exitCode ?? qemu.child.signalCode) !== null;
    const isReady = async (): Promise<boolean> => (await this.shell('test ! -e /run/nologin', 'root')).code === 0;
    await until(async () => hasEnded() || isReady(), { what: `${this.name} has booted`, withinMs: stepMsMax });
    if (hasEnded()) throw new Error(`${this.name} did not boot: ${qemu.stdout()}${qemu.stderr()}`);
  }

  async reboot(): Promise<void> {
    await this.shell('systemctl reboot', 'root');
    await this.#qemu?.ended;
    await this.boot();
  }

  /** Loses all that the kernel has not written to its disk. */
  async cutPower(): Promise<void> {
    this.#qemu?.child.kill('SIGKILL');
    await this.#qemu?.ended;
  }

  /** Logs in, runs a line of bash, and logs out. `flags` are options of ssh. */
  shell(line: string, user: User = 'bob', flags: readonly string[] = []): Promise<Ended> {
    return this.laptop.shell(this.#formatLogin(line, user, flags));
  }

  /** Like {@link shell}, but resolves with the output. @throws Error if the line fails. */
  run(line: string, user: User = 'bob', flags: readonly string[] = []): Promise<string> {
    return this.laptop.run(this.#formatLogin(`set -e\n${line}`, user, flags));
  }

  /** Waits until a line succeeds, without a login of bob. */
  async waitUntil(line: string): Promise<void> {
    await this.run(`until ${line}; do sleep 2; done`, 'root');
  }

  #formatLogin(line: string, user: User, flags: readonly string[]): string {
    // The probes end a login whose machine has lost its power and booted again.
    const options = ['-oBatchMode=yes', '-oStrictHostKeyChecking=accept-new', '-oServerAliveInterval=60', '-q'];
    return formatShellWords(['ssh', ...options, ...flags, `${user}@${this.name}`, line]);
  }

  #listArguments(): string[] {
    const { number, disks } = this.options;
    const system = 'root=/dev/vda rw console=ttyS0 quiet panic=-1 net.ifnames=0';
    // With fixed addresses, QEMU translates a program only once.
    const speed = 'mitigations=off norandmaps init_on_alloc=0 cryptomgr.notests';
    return [
      chooseProcessor(),
      ['-m', '3G', '-nodefaults', '-no-reboot', '-display', 'none', '-serial', 'stdio', '-device', 'virtio-rng-pci'],
      ['-kernel', join(this.#image, 'kernel'), '-initrd', join(this.#image, 'initrd')],
      ['-append', `${system} ${speed} test.name=${this.name} test.address=${this.address}`],
      // The cache of the real machine outlives a power cut of the virtual one.
      ['-drive', `file=${this.#disk},if=virtio,cache=unsafe`],
      ...disks.map((file) => ['-drive', `file=${file},if=virtio,format=raw,snapshot=on`]),
      ['-netdev', `tap,id=lan,ifname=${this.name},script=no,downscript=no`],
      ['-device', `virtio-net-pci,netdev=lan,romfile=,mac=52:54:00:00:00:${number}`],
    ].flat();
  }

  async #readLogs(): Promise<string> {
    const { stdout } = await this.shell(`${listLogs} | xargs tail -n 12 | cut -c -300`, 'root');
    return `console and logs of ${this.name}:\n${this.#qemu?.stdout().slice(-500)}\n${stdout}`;
  }
}
