// The machine of a reader: an ordinary user with a home, the command `das`, and a cluster of two nodes.
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync } from 'node:fs';
import { join, relative } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { type Ended, startProcess } from '../support/command-line.js';
import { dasProgram, needsCluster, patientDetectors, repository, writeFiles } from '../support/harness.js';
import type { Namespace } from '../support/namespace.js';

/** ID of an ordinary user who has a name, because initdb requires one. */
const uid = 65_534;
const isRoot = process.getuid?.() === 0;

export interface Terminal {
  /** A folder that is empty at first. */
  readonly folder: string;
  /** Runs a line in the folder. Later lines keep its variables. `$CLONE` is the repository. */
  readonly shell: (line: string) => Promise<Ended>;
}

export interface MachineOptions {
  /** @default the network of the test */
  readonly network?: Namespace;
  /** A path below /home at which the user sees the home. The test still finds it above each {@link Terminal.folder}. */
  readonly home?: string;
  /** A file with the boot ID that the machine shows. */
  readonly bootId?: string;
  /** The timeouts after which the cluster considers a node lost. @default patient ones */
  readonly detectors?: NodeJS.ProcessEnv | undefined;
}

/** Returns the words that run a program as an ordinary user with two GPUs. The user can read the clone and Node.js, even in /root. */
const enterMachine = (root: string, { network, home, bootId }: MachineOptions): string[] => [
  ...(network?.enter() ?? []),
  ...['bwrap', '--dev-bind', '/', '/', '--dev', '/dev', '--bind', '/dev/shm', '/dev/shm'],
  ...['nvidia0', 'nvidia1', 'nvidiactl', 'nvidia-uvm'].flatMap((name) => ['--dev-bind', '/dev/null', `/dev/${name}`]),
  ...['--ro-bind', repository, join(root, 'clone'), '--ro-bind', process.execPath, join(root, 'bin/node')],
  // Each shell gets a new tmpfs. If it were writable, the node of another shell would refuse the jobs.
  ...(home === undefined ? [] : ['--tmpfs', '/home', '--bind', join(root, 'home'), home, '--remount-ro', '/home']),
  ...(bootId === undefined ? [] : ['--ro-bind', bootId, '/proc/sys/kernel/random/boot_id']),
  ...(isRoot ? ['setpriv', `--reuid=${uid}`, `--regid=${uid}`, '--clear-groups'] : []),
];

function createUserFolder(folder: string): void {
  mkdirSync(folder);
  if (isRoot) execFileSync('chown', [`${uid}:${uid}`, folder]);
}

function openTerminal(root: string, name: string, options: MachineOptions): Terminal {
  const folder = join(root, 'home', name);
  createUserFolder(folder);
  const env = {
    ...(options.detectors ?? patientDetectors),
    PATH: `${root}/bin:/usr/bin:${process.env['PATH']}`,
    HOME: options.home ?? join(root, 'home'),
    CLONE: join(root, 'clone'),
    // Takes the place of `pip install`, which needs a registry.
    PYTHONPATH: join(root, 'clone/sdk/python/src'),
    DAS_PG_BIN: process.env['DAS_PG_BIN'],
    // The terminal has variables that no page mentions.
    DAS_SEND_VARIABLES: 'all',
    DAS_TEST_RUN: process.env['DAS_TEST_RUN'],
    // The pages need a larger machine than the tests may have.
    DAS_SLOTS: '4',
    DAS_MEMORY_MB: '8192',
    DAS_GPUS: '0,1',
  };
  const saved = `${folder}.env`;
  const keepVariables = `[ -f ${saved} ] && . ${saved}; set -a; trap 'export -p > ${saved}' EXIT`;
  const shell = (line: string): Promise<Ended> =>
    startProcess([...enterMachine(root, options), 'bash', '-c', `${keepVariables}\n${line}`], folder, env).ended;
  return { folder, shell };
}

/** Starts the machine before the tests of a `describe`, and stops it after them. Returns a function that opens a new terminal. */
export function machineForTests(
  firstLine: string | (() => string) = 'das up --nodes 2 --detach',
  options: MachineOptions = {},
): () => Terminal {
  needsCluster();
  const root = createTestFolder();
  let count = 0;
  const open = (): Terminal => openTerminal(root, `work-${count++}`, options);
  beforeAll(async () => {
    const program = join(root, 'clone', relative(repository, dasProgram));
    await writeFiles(root, { 'bin/das': `#!/bin/bash\nexec node -- '${program}' "$@"\n` });
    for (const path of [root, join(root, 'bin/das')]) chmodSync(path, 0o755);
    for (const name of ['clone', 'home']) createUserFolder(join(root, name));
    const line = typeof firstLine === 'string' ? firstLine : firstLine();
    expect(await open().shell(`test $UID != 0 && ${line}`)).toMatchObject({ code: 0 });
  });
  afterAll(() => open().shell('das down'));
  return open;
}
