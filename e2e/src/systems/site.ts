// A laptop with the npm package, and virtual machines in its network. The real processor installs all programs, on a disk for them.
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import type { Machine } from '../ssh/machine.js';
import { SshSite } from '../ssh/site.js';
import { packClone } from '../support/installed-package.js';
import { VirtualMachine, type VirtualMachineOptions, stepMsMax } from './virtual-machine.js';

/** Returns the file of a disk with the content of a folder. Its free space takes no room. */
function createDisk(folder: string): string {
  const file = join(createTestFolder(), 'disk');
  execFileSync('/sbin/mkfs.ext4', ['-q', '-O', '^has_journal', '-d', folder, file, '16G']);
  return file;
}

/** The constructor adds the hooks that prepare the laptop. Only the laptop has patient failure detectors. */
export class SystemSite {
  readonly #site: SshSite;
  #disk = '';
  #nextNumber = 10;

  constructor() {
    jest.setTimeout(stepMsMax);
    needs('x64', 'tun', 'qemu', 'ext4', 'system-programs');
    this.#site = new SshSite({ servers: [] });
    beforeAll(() => this.#install());
  }

  get laptop(): Machine {
    return this.#site.laptop;
  }

  /** Boots a new machine. Copies of `folders` are its disks from /dev/vdc on. */
  boot(
    name: string,
    system: VirtualMachineOptions['system'],
    folders: readonly string[] = [],
  ): Promise<VirtualMachine> {
    const disks = [this.#disk, ...folders.map(createDisk)];
    return new VirtualMachine(name, this.laptop, { system, number: this.#nextNumber++, disks }).create();
  }

  async #install(): Promise<void> {
    const folder = join(this.laptop.options.homes, '.test');
    // The files of a run take turns, and share the package.
    const tarball = join(process.env['DAS_TEST_CACHE']!, 'das-node.tgz');
    if (!existsSync(tarball)) cpSync(await packClone(createTestFolder()), tarball);
    execFileSync('npm', ['install', '--global', '--offline', '--prefix', folder, tarball]);
    cpSync(process.execPath, join(folder, 'bin/node'));
    cpSync(join(__dirname, 'boot.sh'), join(folder, 'boot'));
    execFileSync('cp', ['-a', join(process.env['DAS_TEST_SYSTEMS']!, 'programs'), folder]);
    await this.laptop.run(
      `cd /home/.test
      ln -sf $PWD/bin/das ../.bin/das
      cp -R ../.ssh .
      cp .ssh/id_ed25519.pub .ssh/authorized_keys`,
      'root',
    );
    this.#disk = createDisk(folder);
  }
}
