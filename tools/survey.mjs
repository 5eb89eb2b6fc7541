// Runs ordinary programs remotely, compares each with a serial loop, and prints the results for docs/internals/programs.md.
// `node tools/survey.mjs [--host-programs] [TITLE]`. It needs root for its two machines, and installs the programs.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { root } from './test/needs.mjs';

const folder = 'e2e/src/remote/survey';
const { values, positionals } = parseArgs({
  options: { 'host-programs': { type: 'boolean' } },
  allowPositionals: true,
});
const spec = join(folder, values['host-programs'] ? 'host-programs.spec.ts' : 'survey.spec.ts');

const runTool = (name, words, env = {}) =>
  spawnSync(process.execPath, [join(root, 'tools/test', name), ...words], {
    stdio: ['ignore', 2, 2],
    env: { ...process.env, ...env },
  });

function listNeeds() {
  const text = readdirSync(join(root, folder)).map((name) => readFileSync(join(root, folder, name), 'utf8'));
  return [...new Set(text.join().match(/(?<=needs: \[[^\]]*')[\w-]+(?=')/g))];
}

const formatRow = (cells) => `| ${cells.join(' | ').replaceAll('\n', ' ')} |`;

runTool('install.mjs', listNeeds());
const scratch = mkdtempSync(join(tmpdir(), 'das-survey-'));
const file = join(scratch, 'rows');
writeFileSync(file, '');
const title = positionals.flatMap((text) => ['-t', text]);
const { status } = runTool('main.mjs', [spec, ...title], { SURVEY_TABLE: file, DAS_TEST_DEADLINE: '7200' });
const rows = readFileSync(file, 'utf8')
  .split('\n')
  .filter(Boolean)
  .map((row) => JSON.parse(row));
rmSync(scratch, { recursive: true });
const titles = Object.keys(rows[0] ?? {});
for (const cells of [titles, titles.map(() => '---'), ...rows.map(Object.values)]) console.log(formatRow(cells));
process.exitCode = status ?? 1;
