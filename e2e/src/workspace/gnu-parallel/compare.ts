// Runs the same lines with GNU parallel, and with `das run` under the name `parallel`.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { needs } from '@das/testing/run';
import { repository } from '../../support/harness.js';
import { type Terminal, machineForTests } from '../../pages/machine.js';
import { runOnFreshRemoteNode, saveHome } from '../differential.js';

/** Lines of bash that call `parallel`. Without `refused`, `noted` and `needs`, both programs must give the same result. */
export interface Case {
  readonly title: string;
  readonly lines: string;
  /** The flag or form that `das run` must name in its refusal. */
  readonly refused: string | undefined;
  /** The case runs differently, and standard error must contain this text. */
  readonly noted: string | undefined;
  /** The reason why the case cannot run in a test. */
  readonly needs: string | undefined;
}

/** Reads a file of this folder. A case begins with an empty line and `# TITLE`. A line such as `# refused: …` may follow. */
export function readCases(name: string): Case[] {
  const text = readFileSync(join(repository, 'e2e/src/workspace/gnu-parallel', name), 'utf8');
  const [, ...blocks] = text.split('\n\n# ');
  return blocks.map((block) => {
    const [title = '', ...lines] = block.split('\n');
    const read = (key: string) => new RegExp(`^# ${key}: (.+)`).exec(lines[0] ?? '')?.[1];
    return { title, lines: lines.join('\n'), refused: read('refused'), noted: read('noted'), needs: read('needs') };
  });
}

export const isEqual = (one: Case): boolean => (one.refused ?? one.noted ?? one.needs) === undefined;

const tool = `#!/bin/sh\necho "$(printf '<%s>' "$@")"\n`;

const files = {
  'gnu/parallel': '#!/bin/bash\nexec /usr/bin/parallel --will-cite --keep-order "$@"\n',
  // Unlike sh, bash passes exported functions on.
  'das/parallel': '#!/bin/bash\n. das run "$@"\n',
  'bin/tool': tool,
  // Replaces a job log by its columns without times and hosts.
  'bin/summarize': '#!/bin/sh\ncut -f 1,7- "$1" | sort -o "$1"\n',
  // Keeps a pipe open until an item has created a file, or `das` has said that it waits.
  'bin/await': '#!/bin/sh\nuntil [ -e "$1" ] || grep -q -e --follow /dev/stderr; do sleep 0.05; done\n',
  'project/tool.sh': tool,
  'project/tool.py': 'import sys\nprint(sys.argv[1:])\n',
  'project/count.py': 'import sys\nprint(sys.argv[1:], len(sys.stdin.readlines()))\n',
  'project/a.txt': '1\n3\n2\n',
  'project/b.txt': '5\n4\n',
  'project/two words.txt': '6\n',
  'project/list': 'a\nb\nc\n',
  'project/files': 'a.txt\ntwo words.txt\n',
  'project/commands': 'tool 1 "2 3"\nsort a.txt > out/a; echo $((1 + 1))\n',
  'project/table.tsv': 'a\tb c\nd\te\n',
  'project/in/x.csv': 'x\n',
  'project/in/y.csv': 'y\n',
};

async function run(terminal: Terminal, program: 'gnu' | 'das', lines: string) {
  const errors = join(terminal.folder, 'stderr');
  const profile = `export PATH=~/${program}:~/bin:$PATH PARALLEL_HOME=${terminal.folder}; set -o pipefail; exec 2> ${errors}`;
  const { code, ...rest } = await runOnFreshRemoteNode(terminal, { profile }, lines);
  return { outcome: { hasSucceeded: code === 0, ...rest }, stderr: readFileSync(errors, 'utf8') };
}

/** Declares one test for each case that can run. It compares standard output, the success and all files. */
export function compareWithParallel(cases: readonly Case[]): void {
  needs('parallel');
  const openTerminal = machineForTests();
  let terminal: Terminal;
  beforeAll(() =>
    saveHome((terminal = openTerminal()), { files, setup: 'mkdir out; chmod +x tool.sh ../{gnu,das,bin}/*' }),
  );

  it.each(cases.filter(isEqual))('$title is equal', async ({ lines }) => {
    const expected = await run(terminal, 'gnu', lines);
    expect(expected).toMatchObject({ outcome: { hasSucceeded: true } });
    const { outcome, stderr } = await run(terminal, 'das', lines);
    expect({ ...outcome, error: /^error: .*/m.exec(stderr)?.[0] }).toEqual(expected.outcome);
  });

  it.each(cases.filter((one) => (one.refused ?? one.noted) !== undefined))(
    '$title says why it differs',
    async (one) => {
      const { outcome, stderr } = await run(terminal, 'das', one.lines);
      if (one.noted !== undefined) return expect(stderr).toContain(one.noted);
      expect(outcome.stdout).toBe('');
      expect(/^error: .*/m.exec(stderr)?.[0]).toEqual(expect.stringContaining(one.refused!));
    },
  );
}
