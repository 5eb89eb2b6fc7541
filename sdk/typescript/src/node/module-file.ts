import { realpathSync, statSync } from 'node:fs';
import { isAbsolute } from 'node:path';
import { fileURLToPath } from 'node:url';
import { isUrl } from '../launcher.js';

const advice =
  "Pass require.resolve('./name') or new URL('./name.js', import.meta.url). If a bundler builds this program, the module is no longer a file. " +
  "With webpack, make it a second entry (in Nx: additionalEntryPoints: [{ entryName: 'worker', entryPath: './src/name.ts' }]), " +
  "set output.library: { type: 'commonjs2' }, and pass join(__dirname, 'worker.js'). " +
  "With Next.js, pass its source, as in pathToFileURL(join(process.cwd(), 'workers/name.ts')), and set serverExternalPackages: ['@das-node/client']";

/**
 * Returns the real path of a module, which is given as a `file:` URL or an absolute path. As in an import, `name.js` can stand for `name.ts`,
 * because Vitest and tsx run a program without building it.
 * @throws TypeError if there is no such file.
 */
export function findModuleFile(given: unknown): string {
  const text = isUrl(given) ? given.href : String(given);
  const path = text.startsWith('file:') ? fileURLToPath(text) : text;
  if (!isAbsolute(path)) throw new TypeError(`the module ${text.slice(0, 200)} is not an absolute path. ${advice}`);
  const file = [path, path.replace(/js$/, 'ts')].find((one) => statSync(one, { throwIfNoEntry: false })?.isFile());
  if (file === undefined) throw new TypeError(`the module ${path} does not exist. ${advice}`);
  return realpathSync(file);
}
