import { place } from '../testing/manifests.js';
import { type NodeFingerprint, compareMachineFingerprints, listMountsOfJob } from './machine-fingerprint.js';

const renumbered = {
  root: { device: '8', inode: '2' },
  usr: { device: '8', inode: '30' },
  folder: { device: '9', inode: '77' },
};
const other = { device: '40', inode: '41' };
const otherHost = { ...renumbered, boot: 'boot-2', host: 'lab 99', root: other, usr: other };

it.each<[string, Partial<NodeFingerprint>, RegExp]>([
  ['the same machine', {}, /"machine"/],
  ['a renamed machine', { host: 'desk 1234' }, /"machine"/],
  ['the same container', { isContainer: true }, /"machine"/],
  ['the machine after a reboot with other device numbers', { ...renumbered, boot: 'boot-2' }, /"machine"/],
  ['a container with the project mounted', { root: other, usr: other, isNetworkFolder: true }, /container/],
  ['a container whose root has the same inode', { root: renumbered.root }, /container/],
  ['a container with another /usr', { usr: other }, /container/],
  ['a container with the name of the host, after a reboot', { boot: 'boot-2', usr: other }, /container/],
  ['a folder that was created again', { folder: { device: '5', inode: '78' } }, /another folder/],
  ['another disk at the same path', { folder: renumbered.folder }, /another folder/],
  ['another host with NFS', { ...otherHost, isNetworkFolder: true }, /"files"/],
  ['another host with a cloned disk', { ...otherHost, ...renumbered }, /not on a network file system/],
  ['another host with another export', { ...otherHost, isNetworkFolder: true, folder: other }, /another folder/],
  ['a container on another host with NFS', { ...otherHost, isNetworkFolder: true, isContainer: true }, /container/],
])('recognizes %s', (_, changes, expected) => {
  const node = { ...place, isContainer: false, isNetworkFolder: false, ...changes };
  expect(JSON.stringify(compareMachineFingerprints(place, node))).toMatch(expected);
});

const see = (namespace: string, mount: string) => ({
  ...place,
  isContainer: false,
  isNetworkFolder: false,
  mounts: { namespace, digest: listMountsOfJob('/tmp/my data', `36 35 0:52 / ${mount} - tmpfs tmpfs rw\n`).join() },
});

it.each([
  ['other', String.raw`/tmp/my\040data/results rw`, 'refusal'],
  ['other', String.raw`/tmp/my\040data/settings ro`, 'refusal'],
  ['other', '/home/ada/results rw,relatime', 'refusal'],
  ['other', '/tmp rw', 'refusal'],
  ['other', '/run/media/ada/disk rw', 'refusal'],
  ['other', String.raw`/tmp/my\040data2 rw`, 'shares'],
  ['other', '/run/user/1000 rw', 'shares'],
  ['other', '/snap/core/1 ro', 'shares'],
  ['own', String.raw`/tmp/my\040data/results rw`, 'shares'],
])('a node in the %s namespace with the mount %s has the outcome %s', (namespace, mount, outcome) => {
  const plain = see('own', '/sys rw');
  expect(compareMachineFingerprints(plain, see(namespace, mount))).toHaveProperty(outcome);
  expect(compareMachineFingerprints(see(namespace, mount), plain)).toHaveProperty(outcome);
});
