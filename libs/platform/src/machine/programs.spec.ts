import { mkdirSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { findProgram, findShellProgram, listBrewFolders, listProgramFolders } from './find-program.js';
import { type System, formatInstallCommand } from './programs.js';

const debian = 'ID=debian\nVERSION_CODENAME=bookworm';
const bin = '~/.local/share/das/programs/bin';
const postgres = `-y -p ~/.local/share/das/programs --override-channels -c conda-forge postgresql && mkdir -p ${bin}`;
const unpack = `(cd "$(mktemp -d)" && apt-get download nats-server && dpkg -x ./*.deb . && cp usr/sbin/nats-server ${bin})`;
const conda = `${postgres} && ${unpack}`;
const byHand = `micromamba create ${postgres}  # then copy nats-server from https://github.com/nats-io/nats-server/releases to ${bin}`;
const user: System = { release: debian, isRoot: false, installers: ['sudo'], hasCondaPrefix: false };

describe('formatInstallCommand', () => {
  it.each<[Partial<System>, string]>([
    [{}, 'sudo apt-get update && sudo apt-get install -y nats-server postgresql'],
    [{ isRoot: true, installers: ['conda', 'brew'] }, 'apt-get update && apt-get install -y nats-server postgresql'],
    [{ release: 'ID=fedora' }, 'sudo dnf install -y nats-server postgresql-server'],
    [{ installers: ['brew', 'sudo'] }, 'brew install nats-server postgresql@17'],
    [{ installers: ['conda', 'sudo'] }, `conda create ${conda}`],
    [{ installers: ['mamba'], hasCondaPrefix: true }, `mamba install ${conda}`],
    [{ installers: [] }, `micromamba create ${conda}`],
    [{ release: 'ID=linuxmint\nID_LIKE="ubuntu debian"\nUBUNTU_CODENAME=jammy' }, byHand],
    [{ release: 'ID="rocky"\nID_LIKE="rhel centos fedora"' }, byHand],
  ])('installs the servers on %j', (system, command) => {
    expect(formatInstallCommand(['nats-server', 'Postgres'], { ...user, ...system })).toBe(command);
  });

  it('needs no conda for nats-server alone', () =>
    expect(formatInstallCommand(['nats-server'], { ...user, installers: [] })).toBe(`mkdir -p ${bin} && ${unpack}`));

  it('uses the packages of an old Ubuntu if nats-server is not needed', () => {
    const release = 'ID=ubuntu\nVERSION_CODENAME=jammy';
    expect(formatInstallCommand(['bubblewrap'], { ...user, release })).toMatch(/apt-get install -y bubblewrap$/);
  });
});

describe('findProgram', () => {
  it.each(['.local/share/das/programs/bin', 'brew/bin', 'brew/opt/postgresql@17/bin'])('searches %s', (folder) => {
    const home = createTestFolder();
    const file = join(home, folder, 'some-program');
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, '', { mode: 0o755 });
    const folders = listProgramFolders({ HOME: home, HOMEBREW_PREFIX: join(home, 'brew') });
    expect(findProgram('some-program', '', folders)).toBe(file);
  });

  it('skips a relative entry of PATH, unlike a shell', () => {
    const file = join(createTestFolder(), 'some-program');
    writeFileSync(file, '', { mode: 0o755 });
    expect(findProgram('some-program', relative('.', dirname(file)), [])).toBeUndefined();
    const found = ['.', '/usr/bin:', '/usr/bin'].map((path) => findShellProgram('some-program', dirname(file), path));
    expect(found).toEqual([file, file, undefined]);
  });

  it('does not search the Homebrew of another user', () => {
    const prefix = createTestFolder();
    const { uid } = statSync(prefix);
    expect(listBrewFolders({}, prefix, uid)).toContain(join(prefix, 'bin'));
    expect(listBrewFolders({}, prefix, uid + 1)).toEqual([]);
  });
});
