// @tier release
// Ordinary programs on a remote node, against a serial loop. The release tier runs a few cheap ones. `node tools/survey.mjs` runs all, and prints the table.
import { appendFileSync, chmodSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { runOnFreshRemoteNode, saveHome } from '../../workspace/differential.js';
import { RemoteSite } from '../site.js';
import { applicationPrograms } from './applications.js';
import { languagePrograms } from './languages.js';
import { type Outcome, type Program, outcomes } from './program.js';
import { toolPrograms } from './tools.js';

const { SURVEY_TABLE: table, DAS_TEST_SURVEY_BIN: programFolder } = process.env;
const cheapTitles = [
  'git log and git status',
  'curl',
  'tar',
  'pytest',
  'SQLite, a database for each item',
  'SQLite, one shared database',
  'SQLite, queries on a database outside the project',
];
const programs = [...toolPrograms, ...languagePrograms, ...applicationPrograms].filter(
  ({ title }) => table !== undefined || cheapTitles.includes(title),
);
/** A compiler or an office suite fetches hundreds of megabytes on its first run (ms). */
const programMsMax = 600_000;

// The runner installs only the needs that a file spells out.
needs('bubblewrap', 'git', 'curl', 'pytest', 'sqlite');

const site = new RemoteSite();
const disk = createTestFolder();

/** Runs a line on a fresh home. Hidden entries of the home do not count, because they contain caches and the state of `das`. */
async function runLine(program: Program, line: string) {
  const notes = `${site.terminal.folder}/notes`;
  const { code, stdout, tree } = await runOnFreshRemoteNode(site.terminal, program, `{ ${line}; } 2> ${notes}`);
  const isCompared = (path: string) => !path.startsWith('.') && !program.varying?.test(path.replace('project/', ''));
  const files = Object.fromEntries(Object.entries(tree).filter(([path]) => isCompared(path)));
  return { result: { code, stdout, files }, notes: await site.run(`cat ${notes}`) };
}

/** Tries remote execution, then follows its hint once, and then lets the job use both machines. */
async function findOutcome(program: Program) {
  const run = (flags: string) => runLine(program, `das run ${flags} '${program.command}' ::: a b`);
  const first = await run('--node lab-2');
  if (first.result.code === 0) return { ...first, outcome: 'remote' as Outcome, remark: '' };
  const hint = first.notes.match(/--include .*/g)?.at(-1);
  const second = hint === undefined ? first : await run(`--node lab-2 ${hint}`);
  if (second.result.code === 0) return { ...second, outcome: 'hint' as Outcome, remark: `\`${hint}\`` };
  const remark = /(an item|several items) [^\n]*(?=, and your machine)/.exec(second.notes)?.[0] ?? second.notes;
  return { ...(await run('')), outcome: 'home' as Outcome, remark };
}

it.each(programs.map((program) => [program.title, program] as const))(
  '%s runs remotely as far as expected, and equals the serial loop',
  async (title, program) => {
    needs(...program.needs);
    chmodSync(disk, 0o777);
    await site.run(`ADDRESS=${site.machines.firstAddress} DISK=${disk} PROGRAMS=${programFolder}`);
    await saveHome(site.terminal, program);
    const serial = await runLine(program, `for x in a b; do (${program.command.replaceAll('{}', '${x}')}); done`);
    expect(serial).toMatchObject({ result: { code: 0, stdout: expect.stringMatching(program.prints) } });
    const { result, outcome, remark } = await findOutcome(program);
    const isEqual = isDeepStrictEqual(result, serial.result);
    if (table !== undefined)
      appendFileSync(table, `${JSON.stringify({ title, settings: program.settings, outcome, remark, isEqual })}\n`);
    expect(result).toEqual(serial.result);
    const accepted = outcomes.slice(0, outcomes.indexOf(program.expected ?? 'remote') + 1);
    expect(accepted.includes(outcome) ? '' : `${outcome}: ${remark}`).toBe('');
  },
  programMsMax,
);
