import type { MachineFingerprint } from '../core/machine-fingerprint.js';
import type { WorkspaceManifest } from '../core/manifest.js';

export const place: MachineFingerprint = {
  boot: 'boot-1',
  host: 'laptop 1234',
  arch: 'x64',
  root: { device: '1', inode: '2' },
  usr: { device: '1', inode: '30' },
  folder: { device: '5', inode: '77' },
  mounts: { namespace: 'mnt:[1]', digest: 'mounts' },
};

/** Returns the manifest of the script `a.py`. */
export const createManifest = (changes: Partial<WorkspaceManifest> = {}): WorkspaceManifest => ({
  key: 'a'.repeat(64),
  cluster: 'c',
  user: 'ann',
  job: 'j-1',
  folder: '/home/ann/project',
  code: { language: 'python', filename: 'a.py', digest: 'd' },
  params: {},
  grants: { include: [], variables: [] },
  place,
  variables: { PASSWORD: 'open sesame' },
  umask: 0o22,
  limits: {},
  ...changes,
});
