import { createManifest } from '../testing/manifests.js';
import { comparePlaces, listMountsBelow } from './places.js';

const see = (namespace: string, path: string) => ({
  ...createManifest().place,
  isContainer: false,
  isNetworkFolder: false,
  mounts: { namespace, inFolder: listMountsBelow('/my data', `36 35 0:52 / ${path} rw - tmpfs tmpfs rw\n`) },
});

it.each([
  ['other', String.raw`/my\040data/results`, 'refusal'],
  ['other', String.raw`/my\040data2`, 'shares'],
  ['own', String.raw`/my\040data/results`, 'shares'],
])('a node in the %s namespace with a mount at %s has the outcome %s', (namespace, path, outcome) =>
  expect(comparePlaces(see('own', '/sys'), see(namespace, path))).toHaveProperty(outcome),
);
