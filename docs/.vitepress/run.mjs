// `npm run docs`: builds the site into the folder `dist` next to this file. With `--serve`, shows a live preview.
// The site has its own packages, so that the first start of a clone does not have to install them. The project must be built.
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { writeLongLists } from '../../tools/reference/long-lists.mjs';

const docs = join(import.meta.dirname, '..');
const { serve } = parseArgs({ options: { serve: { type: 'boolean' } } }).values;

function run(program, args) {
  const { status, error } = spawnSync(program, args, { cwd: docs, stdio: 'inherit' });
  if (error) throw error;
  if (status !== 0) process.exit(status ?? 1);
}

const lock = readFileSync(join(docs, 'package-lock.json'), 'utf8');
const installed = join(docs, 'node_modules/.installed-lock');
if (!existsSync(installed) || readFileSync(installed, 'utf8') !== lock) {
  run('npm', ['ci', '--include=dev', '--ignore-scripts']);
  writeFileSync(installed, lock);
}
writeLongLists();
run(process.execPath, ['node_modules/vitepress/bin/vitepress.js', serve ? 'dev' : 'build']);
