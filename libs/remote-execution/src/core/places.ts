/** A folder as stat(2) reports it. The numbers are decimal texts, because they have 64 bits. */
export interface Inode {
  readonly device: string;
  readonly inode: string;
}

/** Tells which machine a process runs on, and which files it sees. */
export interface Place {
  /** Random ID that the kernel draws when it boots. All containers of a machine have the same one. */
  readonly boot: string;
  /** The host name and the text of /etc/machine-id, separated by a space. */
  readonly host: string;
  /** The processor, as `process.arch` names it. Version 0.1.0 does not record it. */
  readonly arch?: string | undefined;
  readonly root: Inode;
  readonly usr: Inode;
  /** The working directory of the job. */
  readonly folder: Inode;
}

/** The place of a node. */
export interface NodePlace extends Place {
  readonly isContainer: boolean;
  /** Whether the working directory is on a network file system. */
  readonly isNetworkFolder: boolean;
}

/** How much a node shares with the submitter: everything, only the files on a network file system, or too little. */
export type Sharing = { readonly shares: 'machine' | 'files' } | { readonly refusal: string };

const otherSystem = { refusal: 'it sees other system files than you, as in a container' };
const otherFolder = { refusal: 'it sees another folder at the path in which you have submitted the job' };

/** Returns whether two processes have run on one machine with one root folder, also in different boots. */
export const isSameMachine = (one: Place, other: Place): boolean =>
  (one.boot === other.boot || one.host === other.host) && one.root.inode === other.root.inode;

/** Decides whether a node sees the files of the submitter. The kernel can renumber devices when it boots, but not inodes. */
export function comparePlaces(submitter: Place, node: NodePlace): Sharing {
  const isSameBoot = submitter.boot === node.boot;
  const isSame = (name: 'root' | 'usr' | 'folder'): boolean =>
    submitter[name].inode === node[name].inode && (!isSameBoot || submitter[name].device === node[name].device);
  if (isSameBoot || submitter.host === node.host) {
    if (!isSame('root') || !isSame('usr')) return otherSystem;
    return isSame('folder') ? { shares: 'machine' } : otherFolder;
  }
  if (node.isContainer) return otherSystem;
  if (!node.isNetworkFolder)
    return { refusal: 'it is another machine, and your folder is not on a network file system' };
  return isSame('folder') ? { shares: 'files' } : otherFolder;
}
