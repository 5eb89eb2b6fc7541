/** A folder as stat(2) reports it. The numbers are decimal texts, because they have 64 bits. */
export interface Inode {
  readonly device: string;
  readonly inode: string;
}

/** Tells which machine a process runs on, and which files it sees. */
export interface MachineFingerprint {
  /** Random ID that the kernel draws when it boots. All containers of a machine have the same one. */
  readonly boot: string;
  /** The host name and the text of /etc/machine-id, separated by a space. */
  readonly host: string;
  /** The processor, as `process.arch` names it. */
  readonly arch: string;
  readonly root: Inode;
  readonly usr: Inode;
  /** The working directory of the job. */
  readonly folder: Inode;
  /** The mount namespace, and a digest of {@link listMountsOfJob}. */
  readonly mounts: { readonly namespace: string; readonly digest: string };
}

/** The place of a node. */
export interface NodeFingerprint extends MachineFingerprint {
  readonly isContainer: boolean;
  /** Whether the working directory is on a network file system. */
  readonly isNetworkFolder: boolean;
}

/** How much a node shares with the submitter: everything, only the files on a network file system, or too little. */
export type Sharing = { readonly shares: 'machine' | 'files' } | { readonly refusal: string };

const otherSystem = { refusal: 'it sees other system files than you, as in a container' };
const otherFolder = { refusal: 'it sees another folder at the path in which you have submitted the job' };
const otherMounts = { refusal: 'it was started with other mounts than yours, as in a sandbox' };

/** The mounts at these paths come and go with sessions and programs. Desktops mount removable disks in /run/media. */
const transientMount = /^\/(proc|sys|dev|run(?!\/media\/))(\/|$)|^(\/var)?\/tmp\//;

/**
 * Returns the device, the root and the path of each mount that is below the folder of a job, or that could receive its files.
 * The format of `table` is in proc_pid_mountinfo(5).
 */
export function listMountsOfJob(folder: string, table: string): string[] {
  const start = `${folder}/`.replaceAll(/[ \t\n\\]/g, (char) => `\\${char.charCodeAt(0).toString(8).padStart(3, '0')}`);
  const mounts = table.split('\n').flatMap((line) => {
    const [device, root, path = '', options = ''] = line.split(' ').slice(2);
    const canReceiveFiles = options.startsWith('rw') && !transientMount.test(path);
    return canReceiveFiles || path.startsWith(start) ? `${device} ${root} ${path}` : [];
  });
  return mounts.sort();
}

/** Within one namespace, a difference only means that the person has mounted something since the submission. */
const hasOtherMounts = ({ mounts: one }: MachineFingerprint, { mounts: other }: MachineFingerprint): boolean =>
  one.namespace !== other.namespace && one.digest !== other.digest;

/** Returns whether two processes have run on one machine with one root folder, also in different boots. */
export const isSameMachine = (one: MachineFingerprint, other: MachineFingerprint): boolean =>
  (one.boot === other.boot || one.host === other.host) && one.root.inode === other.root.inode;

/** Decides whether a node sees the files of the submitter. The kernel can renumber devices when it boots, but not inodes. */
export function compareMachineFingerprints(submitter: MachineFingerprint, node: NodeFingerprint): Sharing {
  const isSameBoot = submitter.boot === node.boot;
  const isSame = (name: 'root' | 'usr' | 'folder'): boolean =>
    submitter[name].inode === node[name].inode && (!isSameBoot || submitter[name].device === node[name].device);
  if (isSameBoot || submitter.host === node.host) {
    if (!isSame('root') || !isSame('usr')) return otherSystem;
    if (!isSame('folder')) return otherFolder;
    return isSameBoot && hasOtherMounts(submitter, node) ? otherMounts : { shares: 'machine' };
  }
  if (node.isContainer) return otherSystem;
  if (!node.isNetworkFolder)
    return { refusal: 'it is another machine, and your folder is not on a network file system' };
  return isSame('folder') ? { shares: 'files' } : otherFolder;
}
