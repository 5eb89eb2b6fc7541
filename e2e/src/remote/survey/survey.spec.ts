// @tier release
// Ordinary programs on a remote node, against a serial loop. The release tier runs a few cheap ones. `node tools/survey.mjs` runs all, and prints the table.
import { isDeepStrictEqual } from 'node:util';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { RemoteSite } from '../site.js';
import { type Outcome, type Program, outcomes } from './program.js';
import { programMsMax, reportRow, runLine, runSerially, selectPrograms } from './runs.js';

const places = { remote: 'remotely', hint: 'remotely after one hint', home: 'locally' };
const cheapTitles = [
  'git log and git status',
  'curl',
  'tar',
  'pytest',
  'SQLite, a database for each item',
  'SQLite, one shared database',
  'SQLite, queries on a database outside the project',
];

// The runner installs only the needs that a file spells out.
needs('bubblewrap', 'git', 'curl', 'pytest', 'sqlite');

const site = new RemoteSite();
const disk = createTestFolder();

/** Tries remote execution, then follows its hint once, and then lets the job use both machines. */
async function findOutcome(program: Program) {
  const run = (flags: string) => runLine(site.terminal, program, `das run ${flags} '${program.command}' ::: a b`);
  const first = await run('--node lab-2');
  if (first.result.code === 0) return { ...first, outcome: 'remote' as Outcome, remark: '' };
  const hint = first.notes.match(/--include .*/g)?.at(-1);
  const second = hint === undefined ? first : await run(`--node lab-2 ${hint}`);
  if (second.result.code === 0) return { ...second, outcome: 'hint' as Outcome, remark: `\`${hint}\`` };
  const remark = /(an item|several items) [^\n]*(?=, and your machine)/.exec(second.notes)?.[0] ?? second.notes;
  return { ...(await run('')), outcome: 'home' as Outcome, remark };
}

it.each(selectPrograms(cheapTitles))(
  '%s runs remotely as far as expected, and equals the serial loop',
  async (title, program) => {
    const serial = await runSerially(site.terminal, program, site.machines.firstAddress, disk);
    const { result, outcome, remark } = await findOutcome(program);
    const equal = isDeepStrictEqual(result, serial) ? 'yes' : '**no**';
    const settings = program.settings?.replace(/~\S+/, '`$&`') ?? '';
    reportRow({ program: title, settings, runs: places[outcome], equal, 'reason or hint': remark });
    expect(result).toEqual(serial);
    const accepted = outcomes.slice(0, outcomes.indexOf(program.expected ?? 'remote') + 1);
    expect(accepted.includes(outcome) ? '' : `${outcome}: ${remark}`).toBe('');
  },
  programMsMax,
);
