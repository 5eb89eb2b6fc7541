// `node tools/package/pack-memberlist.mjs FOLDER` writes das-node-memberlist-VERSION.tgz into FOLDER, and prints its path.
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { packFolder } from './pack-folder.mjs';

const library = join(import.meta.dirname, '../../libs/cluster/memberlist');

await packFolder(process.argv[2], (folder) => {
  for (const name of ['dist', 'LICENSE', 'README.md'])
    cpSync(join(library, name), join(folder, name), { recursive: true });
  const manifest = JSON.parse(readFileSync(join(library, 'package.json'), 'utf8'));
  return { ...manifest, name: '@das-node/memberlist', private: undefined, nx: undefined };
});
