// A machine that has only `das`: its user sees neither the files of the submitter nor the programs of the tasks.
import { chmodSync, chownSync, existsSync, mkdirSync, realpathSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { type Ended, startProcess } from '../support/command-line.js';
import { dasProgram, patientDetectors, repository } from '../support/harness.js';
import type { Namespace } from '../support/namespace.js';

export interface LabOptions {
  readonly network: Namespace;
  /** @default the user `daemon` */
  readonly uid?: number;
  /** @default true */
  readonly hasFuse?: boolean;
  /** @default 1 */
  readonly slots?: number;
  /** The hard limit. @default the test's limit */
  readonly openFiles?: number | undefined;
  /** Folders of the test that the machine sees, by their paths there. */
  readonly folders?: Readonly<Record<string, string>>;
  /** The timeouts after which the cluster considers a node lost. @default patient ones */
  readonly detectors?: NodeJS.ProcessEnv | undefined;
}

const programs = ['Rscript', 'ffmpeg', 'java', 'tesseract', 'gcc', 'sort', 'find', 'tar', 'gzip'];
const libraries = ['R', 'jvm', 'gcc', 'locale', 'python3/dist-packages'];
const hiddenPaths = [
  ...programs.map((name) => `/usr/bin/${name}`),
  ...libraries.map((name) => `/usr/lib/${name}`),
  ...['/usr/share/fonts', '/usr/share/tesseract-ocr', '/opt', '/home', '/tmp', '/var/tmp', tmpdir()],
];

function hide(path: string): string[] {
  if (!existsSync(path)) return [];
  const real = realpathSync(path);
  return statSync(real).isDirectory() ? ['--perms', '1777', '--tmpfs', real] : ['--ro-bind', '/dev/null', real];
}

/** Only root may open /dev/fuse on some machines. The new device file exists only in the mount namespace of one command. */
const createDevice = 'mount -t tmpfs devices "$0" && mknod -m 666 "$0/fuse" c 10 229 && exec "$@"';

export class Lab {
  readonly #root = createTestFolder();
  /** The path at which the test finds the home of the machine's user. */
  readonly home = join(this.#root, 'home');
  readonly #enter: string[];
  readonly #env: NodeJS.ProcessEnv;

  constructor(
    readonly name: string,
    { network, uid = 1, hasFuse = true, slots = 1, openFiles, folders = {}, detectors = patientDetectors }: LabOptions,
  ) {
    this.#env = { ...detectors, DAS_SLOTS: String(slots) };
    const devices = join(this.#root, 'devices');
    for (const folder of [devices, this.home]) mkdirSync(folder);
    chmodSync(this.home, 0o711);
    chownSync(this.home, uid, uid);
    this.#enter = [
      ...network.enter(['unshare', '--mount', 'sh', '-c', createDevice, devices]),
      ...['bwrap', '--dev-bind', '/', '/', '--dev', '/dev', '--perms', '1777', '--tmpfs', '/dev/shm'],
      ...(hasFuse ? ['--dev-bind', join(devices, 'fuse'), '/dev/fuse'] : []),
      ...hiddenPaths.flatMap(hide),
      ...Object.entries(folders).flatMap(([path, folder]) => ['--ro-bind', folder, path]),
      ...['--ro-bind', repository, '/opt/das', '--ro-bind', process.execPath, '/opt/node'],
      ...['--bind', this.home, '/home/lab', '--chdir', '/home/lab'],
      ...(openFiles === undefined ? [] : ['prlimit', `--nofile=${openFiles}`]),
      ...['setpriv', `--reuid=${uid}`, `--regid=${uid}`, '--clear-groups'],
    ];
  }

  /** Runs a line of bash as the user of the machine. */
  shell(line: string): Promise<Ended> {
    const das = `das() { /opt/node -- /opt/das/${relative(repository, dasProgram)} "$@"; }`;
    const env = {
      ...this.#env,
      PATH: '/opt:/usr/bin:/bin',
      HOME: '/home/lab',
      DAS_HOME: '/home/lab/das',
      DAS_LABELS: 'site=lab',
      DAS_TEST_RUN: process.env['DAS_TEST_RUN'],
    };
    return startProcess([...this.#enter, 'bash', '-c', `${das}\n${line}`], '/', env).ended;
  }
}
