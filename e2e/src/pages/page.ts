// Reads and follows the commands of Markdown pages. CONTRIBUTING.md describes the format.
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Ended } from '../support/command-line.js';
import { repository, writeFiles } from '../support/harness.js';

/** A command of a page. */
export interface Step {
  /** The files that the page shows between the previous command and this one. */
  readonly files: Readonly<Record<string, string>>;
  readonly command: string;
  /** The lines below the command. */
  readonly output: string;
}

/** Returns the Markdown files that match Git's path patterns, including new files. */
export const listPages = (...patterns: readonly string[]): string[] =>
  execFileSync('git', ['ls-files', '--cached', '--others', '--exclude-standard', ...patterns], { cwd: repository })
    .toString()
    .split('\n')
    .filter((file) => file.endsWith('.md'));

/**
 * Returns the text of a page, or of its section with the heading `## section` or `### section`. A section includes its subsections.
 * `page` is relative to the repository.
 */
export function readPage(page: string, section?: string): string {
  const text = readFileSync(join(repository, page), 'utf8');
  const sections = [...text.split(/^## /m), ...text.split(/^###? /m)];
  const found = section === undefined ? text : sections.find((one) => one.startsWith(`${section}\n`));
  if (found === undefined) throw new Error(`${page} has no section "${section}"`);
  return found;
}

/** Returns the code blocks of a Markdown text. */
export const listBlocks = (text: string): { language: string; code: string }[] =>
  [...text.matchAll(/^```(\w*).*\n([^]*?)^```$/gm)].map(([, language = '', code = '']) => ({ language, code }));

/** Returns the commands that follow a `$` in the code blocks of a Markdown text. */
export function listSteps(text: string): Step[] {
  const steps: Step[] = [];
  let files: Record<string, string> = {};
  for (const { code } of listBlocks(text)) {
    const name = /^(?:#|\/\/) (\S+)\n/.exec(code)?.[1];
    if (name !== undefined) files[name] = code;
    for (const block of code.split(/^\$ /m).slice(1)) {
      // A command ends at the first line break that does not follow a backslash.
      const end = block.search(/(?<!\\)\n/) + 1;
      steps.push({ files, command: block.slice(0, end).trim(), output: block.slice(end) });
      files = {};
    }
  }
  return steps;
}

const jobIds = /\bj-[a-z\d]{10}\b/g;

/** Returns whether `actual` is the text that a page shows. Job IDs can differ, and `…` stands for any text. */
export function matchesShown(actual: string, shown: string): boolean {
  const pattern = shown
    .replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&')
    .replaceAll(jobIds, jobIds.source)
    .replaceAll(/^…\n|…/gm, '[^]*');
  return new RegExp(`^${pattern}$`).test(actual);
}

/** Returns the line after `error:`, without the numbers, because any of several items can fail first. */
const findReason = (text: string): string | undefined => /^error: .*\n(.*)/m.exec(text)?.[1]?.replaceAll(/\d+/g, 'N');

/**
 * Writes the files of the steps to `folder`, and runs their commands with `shell`. Each command must succeed and print the shown output.
 * If this output has a line `error: …`, the command must fail for the same reason instead.
 */
export async function followSteps(
  steps: readonly Step[],
  folder: string,
  shell: (line: string) => Promise<Ended>,
): Promise<void> {
  expect(steps).not.toEqual([]);
  // A command that names a job gets the ID that an earlier command has printed.
  let job: string | undefined;
  for (const { files, command, output } of steps) {
    await writeFiles(folder, files);
    const { code, stdout, stderr } = await shell(command.replace(jobIds, (shown) => job ?? shown));
    job = stdout.match(jobIds)?.[0] ?? job;
    const reason = findReason(output);
    if (reason !== undefined)
      expect({ command, hasFailed: code !== 0, reason: findReason(stderr) }).toEqual({
        command,
        hasFailed: true,
        reason,
      });
    else if (code !== 0 || !matchesShown(stdout, output))
      expect({ command, code, stdout, stderr }).toEqual({ command, code: 0, stdout: output, stderr });
  }
}
