/** Keeps a worker that loads real files from starting with another version of the code than the workers before it. */
import { statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

/**
 * Must be called after the load of the modules at `paths`, so that it sees a change during the load. `folders` are the working directory
 * and the folder of the script. `codeAt` is rounded down (ms since 1970). @throws Error if a module of the user has changed since then.
 */
export function checkUnchanged(paths, folders, codeAt) {
  const hasChanged = (path) => (statSync(path, { throwIfNoEntry: false })?.ctimeMs ?? 0) >= codeAt + 1;
  const changed = paths.find((path) => isOwnModule(path, folders) && hasChanged(path));
  if (changed === undefined) return;
  throw new Error(
    `${changed} has changed since this job or pool began, so a new worker would run another version of the code. ` +
      'Open a new pool, or continue the job with the new version by a retry (das retry needs --script if the script has changed too). ' +
      'To prevent this, deploy into a new folder, or use a sandbox',
  );
}

/** Libraries write modules into temporary and hidden folders while they load. Package managers touch installed files, by hard links. */
function isOwnModule(path, folders) {
  if (!path.startsWith('/') || path.includes('/node_modules/')) return false;
  const temporary = join(tmpdir(), '/');
  const own = folders.map((folder) => join(folder, '/')).find((one) => one !== temporary && path.startsWith(one));
  if (own !== undefined) return !path.includes('/.', own.length - 1);
  return folders.includes(dirname(path)) || !(path.startsWith(temporary) || path.includes('/.'));
}
