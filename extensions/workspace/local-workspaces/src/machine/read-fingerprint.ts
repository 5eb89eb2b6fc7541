import { hash } from 'node:crypto';
import { existsSync, readFileSync, readlinkSync } from 'node:fs';
import { stat, statfs } from 'node:fs/promises';
import { hostname, userInfo } from 'node:os';
import process from 'node:process';
import { tryOr } from '@das/kernel';
import {
  type Inode,
  type NodeFingerprint,
  type MachineFingerprint,
  listMountsOfJob,
} from '../core/machine-fingerprint.js';
import type { User } from '../core/accounts.js';

/** The types of statfs(2) for file systems that several hosts mount. */
const networkTypes: ReadonlySet<number> = new Set(
  Object.values({
    afs: 0x53_46_41_4f,
    beegfs: 0x19_83_03_26,
    ceph: 0x00_c3_64_00,
    cifs: 0xff_53_4d_42,
    fuse: 0x65_73_55_46,
    gfs2: 0x01_16_19_70,
    gpfs: 0x47_50_46_53,
    lustre: 0x0b_d0_0b_d0,
    nfs: 0x69_69,
    ocfs2: 0x74_61_63_6f,
    panfs: 0xaa_d7_aa_ea,
    smb2: 0xfe_53_4d_42,
    weka: 0x18_03_19_77,
  }),
);
/** Docker, Podman and Apptainer create these files. */
const containerMarks = ['/.dockerenv', '/run/.containerenv', '/.singularity.d'];

const readText = (path: string): string => (existsSync(path) ? readFileSync(path, 'utf8').trim() : '');

async function readInode(path: string): Promise<Inode> {
  const { dev, ino } = await stat(path, { bigint: true });
  return { device: `${dev}`, inode: `${ino}` };
}

/** Describes the machine of this process, and its view of `folder`. @throws file system errors if the folder is missing. */
export async function readMachineFingerprint(folder: string): Promise<MachineFingerprint> {
  return {
    boot: readText('/proc/sys/kernel/random/boot_id'),
    host: `${hostname()} ${readText('/etc/machine-id')}`,
    arch: process.arch,
    root: await readInode('/'),
    usr: await readInode('/usr'),
    folder: await readInode(folder),
    mounts: {
      namespace: tryOr(() => readlinkSync('/proc/self/ns/mnt'), ''),
      digest: hash('sha256', listMountsOfJob(folder, readText('/proc/self/mountinfo')).join('\n')),
    },
  };
}

/** Returns whether several hosts can mount a file system with this type of statfs(2). */
export const isNetworkFileSystem = (type: bigint): boolean => networkTypes.has(Number(BigInt.asUintN(32, type)));

/** Like {@link readMachineFingerprint}, for a node. */
export async function readNodeFingerprint(folder: string): Promise<NodeFingerprint> {
  const { type } = await statfs(folder, { bigint: true });
  const isContainer = containerMarks.some((path) => existsSync(path));
  return { ...(await readMachineFingerprint(folder)), isContainer, isNetworkFolder: isNetworkFileSystem(type) };
}

/** Describes the user of this process. In a container, the user can lack an account. */
export function readUser(): User {
  const ids = { uid: process.getuid?.() ?? 0, gid: process.getgid?.() ?? 0 };
  const { username, homedir, shell } = tryOr(() => userInfo(), { username: `${ids.uid}`, homedir: '/', shell: '' });
  return { ...ids, name: username, home: homedir, shell: shell ?? '' };
}
