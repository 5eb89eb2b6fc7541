// Loaded into the processes of a machine. A step is the moment before or after a file of the home gets its name. The first process that
// reaches a step records it in the folder STEPS and stops, so that the test can cut the power exactly there.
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

const { renameSync } = fs;
const { rename } = fs.promises;
fs.renameSync = (from, to) => {
  stopOnce('before', to);
  renameSync(from, to);
  stopOnce('after', to);
};
fs.promises.rename = async (from, to) => {
  stopOnce('before', to);
  await rename(from, to);
  stopOnce('after', to);
};
syncBuiltinESMExports();
