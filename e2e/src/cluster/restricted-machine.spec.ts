// @tier release
import { execFileSync, spawnSync } from 'node:child_process';
import {
  chmodSync,
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  rmdirSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { needs, needsAbility } from '@das/testing/run';
import { dasProgram, needsCluster, patientDetectors, until, userHome } from '../support/harness.js';

const ownGroup = /^\d+:cpu(?:,\w+)?:(.*)$/m.exec(
  process.platform === 'linux' ? readFileSync('/proc/self/cgroup', 'utf8') : '',
);
const parentGroup = `/sys/fs/cgroup/cpu${ownGroup?.[1] ?? '/missing'}`;

needsCluster();
needs('mount');
needsAbility('a writable cgroup v1', spawnSync('test', ['-w', parentGroup]).status === 0);

describe('a machine with `ulimit -v`, a quota of one core and a home on a noexec disk', () => {
  let folder: string;
  let group: string;
  let started: string;
  /** Runs shell text under the restrictions, and returns all that it prints. */
  const run = (text: string): string =>
    spawnSync('sh', ['-c', `exec 2>&1; echo $$ > "$0/cgroup.procs"; ulimit -v 8000000; ${text}`, group], {
      cwd: folder,
      env: { ...process.env, ...userHome, ...patientDetectors, DAS_HOME: join(folder, 'a disk/home') },
      encoding: 'utf8',
    }).stdout;

  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'das-restricted-'));
    chmodSync(folder, 0o755);
    group = join(parentGroup, basename(folder));
    mkdirSync(group);
    writeFileSync(join(group, 'cpu.cfs_quota_us'), readFileSync(join(group, 'cpu.cfs_period_us')));
    execFileSync('sh', ['-c', 'mkdir "$0" && mount -t tmpfs -o noexec,mode=755 none "$0"', join(folder, 'a disk')]);
    // Outside of the clone, the launcher builds nothing.
    copyFileSync(join(dasProgram, '../../das'), join(folder, 'das'));
    symlinkSync(dirname(dasProgram), join(folder, 'dist'));
    started = run('./das up --detach');
  });
  afterAll(async () => {
    run('./das down');
    spawnSync('umount', ['--lazy', join(folder, 'a disk')]);
    rmSync(folder, { recursive: true });
    await until('the control group is empty', async () => readFileSync(join(group, 'cgroup.procs'), 'utf8') === '');
    rmdirSync(group);
  });

  it('has one slot', () => expect(run('./das nodes --json')).toMatch(/"slots": ?1\b/));

  it('runs WebAssembly', () => {
    writeFileSync(
      join(folder, 'job.cjs'),
      'exports.map = () => new WebAssembly.Memory({ initial: 1 }).buffer.byteLength;',
    );
    expect(run('./das run --sandbox job.cjs --range 0:1')).toContain('65536');
  });

  it('runs a job if das is started without its launcher', () => {
    writeFileSync(join(folder, 'double.cjs'), 'exports.map = (item) => item * 2;');
    const commands = ['up --detach', 'run --sandbox double.cjs --range 21000:21001', 'down'];
    const text = commands.map((words) => `DAS_HOME=$PWD/other node dist/das.js ${words}`).join('; ');
    expect(run(text)).toMatch(/^42000$/m);
  });

  it('names the disk at the start, in das doctor, and if a program of a job cannot run', () => {
    writeFileSync(join(folder, 'tool.sh'), '#!/bin/sh\ncat\n', { mode: 0o755 });
    const jobs = ['tool.sh', '--command ./tool.sh --include tool.sh'].map((code) =>
      run(`./das run --sandbox ${code} --range 0:1 --retries 1`),
    );
    expect([started, run('./das doctor'), ...jobs]).toEqual(
      Array(4).fill(expect.stringMatching(/noexec.*DAS_SCRATCH/)),
    );
  });
});
