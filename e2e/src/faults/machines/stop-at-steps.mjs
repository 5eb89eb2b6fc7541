// Loaded into the processes of a machine. A step is the moment after a file or folder of the home gets its name. A folder also has a step
// before, because a temporary folder that is left can block the next try. The first process that reaches a step records it in the folder
// STEPS and stops, so that the test can cut the power exactly there.
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join, relative } from 'node:path';

const { DAS_HOME: home = '', STEPS: steps = '' } = process.env;

function stopOnce(moment, path) {
  const name = relative(home, String(path));
  // The caches move damaged folders to temporary names, which nothing reads after a boot.
  if (/^\.\.|\/t-/.test(name)) return;
  const step = join(steps, `${moment} ${name.replaceAll(/[0-9a-f]{20,}/g, '').replaceAll('/', ' ')}`);
  if (fs.existsSync(step)) return;
  fs.writeFileSync(step, '');
  process.kill(process.pid, 'SIGSTOP');
}

const isFolder = (path) => fs.statSync(path, { throwIfNoEntry: false })?.isDirectory();
const { renameSync } = fs;
const { rename } = fs.promises;
fs.renameSync = (from, to) => {
  if (isFolder(from)) stopOnce('before', to);
  renameSync(from, to);
  stopOnce('after', to);
};
fs.promises.rename = async (from, to) => {
  if (isFolder(from)) stopOnce('before', to);
  await rename(from, to);
  stopOnce('after', to);
};
syncBuiltinESMExports();
