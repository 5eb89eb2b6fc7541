import { constants, existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { hasRight } from '@das/platform/basics';
import { encodeExactly } from '@das/bundles';
import type { OwnDisk } from '@das/transfer-folders';
import { resolveLinks } from '@das/private-files';
import type { Inspector } from '../inspector.js';
import { withWalker } from '../walker.js';

/** Returns this machine as the rules for hosts see it. */
export const openOwnDisk = (inspector: Inspector): OwnDisk => ({
  exists: (path) => existsSync(encodeExactly(path)),
  isWritable: (path) => hasRight(encodeExactly(path), constants.W_OK),
  findZone: (path) => withWalker((walker) => inspector.look(walker, resolveLinks(resolve(path))).zone),
});
