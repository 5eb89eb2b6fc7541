// Runs ordinary programs remotely, compares each with a serial loop, and prints the results for docs/internals/programs.md.
// `node tools/survey.mjs [TITLE]`. It needs root for its two machines, and installs the programs.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { root } from './test/needs.mjs';

const folder = 'e2e/src/remote/survey';
const places = { remote: 'remotely', hint: 'remotely after one hint', home: 'locally' };

const runTool = (name, words, env = {}) =>
  spawnSync(process.execPath, [join(root, 'tools/test', name), ...words], {
    stdio: ['ignore', 2, 2],
    env: { ...process.env, ...env },
  });

function listNeeds() {
  const text = readdirSync(join(root, folder)).map((name) => readFileSync(join(root, folder, name), 'utf8'));
  return [...new Set(text.join().match(/(?<=needs: \[[^\]]*')[\w-]+(?=')/g))];
}

function formatRow({ title, settings = '', outcome, remark, isEqual }) {
  const cells = [title, settings.replace(/~\S+/, '`$&`'), places[outcome], isEqual ? 'yes' : '**no**', remark];
  return `| ${cells.join(' | ').replaceAll('\n', ' ')} |`;
}

runTool('install.mjs', listNeeds());
const scratch = mkdtempSync(join(tmpdir(), 'das-survey-'));
const file = join(scratch, 'rows');
writeFileSync(file, '');
const title = process.argv[2] === undefined ? [] : ['-t', process.argv[2]];
const { status } = runTool('main.mjs', [folder, ...title], { SURVEY_TABLE: file, DAS_TEST_DEADLINE: '7200' });
const rows = readFileSync(file, 'utf8').split('\n').filter(Boolean);
rmSync(scratch, { recursive: true });
console.log('| program | settings | runs | equal | reason or hint |\n| --- | --- | --- | --- | --- |');
for (const row of rows) console.log(formatRow(JSON.parse(row)));
process.exitCode = status ?? 1;
