// `node tools/release/record.mjs FOLDER` records what all later versions must accept from this build: its migrations, and a small backup
// with the output of some commands. e2e/src/lab/releases.spec.ts checks the folders in e2e/releases.
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { migrations } from '../../libs/jobs/store-core/dist/database.js';

const program = join(import.meta.dirname, '../../apps/cli/dist/main.js');
const commandMsMax = 180_000;

/** The second module makes the code an object. */
const files = {
  'factor.py': 'value = 3\n',
  'map.py': 'import factor\ndef map(item):\n    return {"item": item, "product": item * factor.value}\n',
  'sum.py': 'def map(item):\n    yield str(item % 3), item\ndef reduce(key, values):\n    return sum(values)\n',
};

/** Runs the jobs, and returns the commands that read them, each with its output. */
function runJobs(das) {
  const submit = (...words) => das('run', ...words, '--detach').trim();
  const read = (...words) => ({ words, output: das(...words) });
  return [
    read('results', submit('map.py', '--include', 'factor.py', '--range', '0:5')),
    read('results', submit('sum.py', '--range', '0:100')),
  ];
}

function record(work, output) {
  // The files become public. So the jobs run in a sandbox, which stores no variable of the user, and the backup has no secret.
  const { PATH, HOME, DAS_PG_BIN } = process.env;
  const env = { PATH, HOME, DAS_PG_BIN, DAS_INITIAL_CONFIG: 'sandbox=on job-retention=3650d' };
  const options = { cwd: work, env, encoding: 'utf8', stdio: 'pipe', timeout: commandMsMax };
  const das = (...words) => execFileSync(process.execPath, [program, '--home', 'home', ...words], options);
  const writeJson = (name, value) => writeFileSync(join(output, name), `${JSON.stringify(value, undefined, 2)}\n`);
  for (const [name, text] of Object.entries(files)) writeFileSync(join(work, name), text);
  mkdirSync(output);
  das('up', '--detach');
  try {
    writeJson('commands.json', runJobs(das));
    das('cluster', 'backup', join(output, 'backup.tar.gz'), '--no-secrets');
  } finally {
    das('down');
  }
  writeJson('migrations.json', migrations);
}

const [folder] = process.argv.slice(2);
if (folder === undefined) throw new Error('usage: node tools/release/record.mjs FOLDER');
const work = mkdtempSync(join(tmpdir(), 'das-record-'));
try {
  record(work, join(work, 'record'));
  cpSync(join(work, 'record'), resolve(folder), { recursive: true });
} finally {
  rmSync(work, { recursive: true, force: true });
}
