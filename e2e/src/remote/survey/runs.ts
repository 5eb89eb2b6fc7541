// The steps that the survey shares for both kinds of host.
import { appendFileSync, chmodSync } from 'node:fs';
import { needs } from '@das/testing/run';
import type { Terminal } from '../../pages/machine.js';
import { runOnFreshRemoteNode, saveHome } from '../../workspace/differential.js';
import { applicationPrograms } from './applications.js';
import { languagePrograms } from './languages.js';
import type { Program } from './program.js';
import { projectPrograms } from './project-tools.js';
import { toolPrograms } from './tools.js';

const { SURVEY_TABLE: table, DAS_TEST_SURVEY_BIN: programFolder } = process.env;

/** A compiler or an office suite fetches hundreds of megabytes on its first run (ms). */
export const programMsMax = 600_000;

/** Returns the rows for `it.each`: all programs for tools/survey.mjs, and otherwise those with these titles. */
export const selectPrograms = (cheapTitles: readonly string[]): (readonly [string, Program])[] =>
  [...toolPrograms, ...languagePrograms, ...applicationPrograms, ...projectPrograms]
    .filter(({ title }) => table !== undefined || cheapTitles.includes(title))
    .map((program) => [program.title, program]);

/** Passes a row of its table to tools/survey.mjs. */
export function reportRow(cells: Readonly<Record<string, string>>): void {
  if (table !== undefined) appendFileSync(table, `${JSON.stringify(cells)}\n`);
}

/** Runs a line on a fresh home. Hidden entries of the home do not count, because they contain caches and the state of `das`. */
export async function runLine(terminal: Terminal, program: Program, line: string) {
  const notes = `${terminal.folder}/notes`;
  const { code, stdout, tree } = await runOnFreshRemoteNode(terminal, program, `{ ${line}; } 2> ${notes}`);
  const isCompared = (path: string) => !path.startsWith('.') && !program.varying?.test(path.replace('project/', ''));
  const files = Object.fromEntries(Object.entries(tree).filter(([path]) => isCompared(path)));
  return { result: { code, stdout, files }, notes: (await terminal.shell(`cat ${notes}`)).stdout.trim() };
}

/** Creates the home of a program, and returns the result of a serial loop. `disk` is a folder outside the home. */
export async function runSerially(terminal: Terminal, program: Program, address: string, disk: string) {
  needs(...program.needs);
  chmodSync(disk, 0o777);
  await terminal.shell(`ADDRESS=${address} DISK=${disk} PROGRAMS=${programFolder}`);
  await saveHome(terminal, program);
  const loop = `for x in a b; do (${program.command.replaceAll('{}', '${x}')}); done`;
  const serial = await runLine(terminal, program, loop);
  expect(serial).toMatchObject({ result: { code: 0, stdout: expect.stringMatching(program.prints) } });
  return serial.result;
}
