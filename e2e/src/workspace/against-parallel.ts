// Runs a line with the real GNU parallel and with `das run`, each on a fresh copy of the same folder.
import { needs } from '@das/testing/run';
import { type Terminal, machineForTests } from '../pages/machine.js';
import { runOnFreshRemoteNode, saveHome } from './differential.js';

const files = {
  'project/a.txt': '1\n3\n2\n',
  'project/b.txt': '5\n4\n',
  'project/two words.txt': '6\n',
  'project/list': 'a.txt\ntwo words.txt\n',
  'project/pairs.csv': 'a,b\na,1\nb,2\n',
  'project/in/x.csv': 'x\n',
  'project/tool.sh': `#!/bin/sh\nprintf '<%s>\\n' "$@"\n`,
  'project/tool.py': '#!/usr/bin/env python3\nimport sys\nprint(sys.argv[1:])\n',
};

export const listLines = (text: string): string[] => text.trim().split('\n');

/** Starts a machine for the tests of a file. In a line, `RUN` stands for the program. */
export function prepareComparison(moreFiles: Readonly<Record<string, string>> = {}) {
  needs('parallel');
  const openTerminal = machineForTests();
  let terminal: Terminal;
  beforeAll(() =>
    saveHome((terminal = openTerminal()), { files: { ...files, ...moreFiles }, setup: 'chmod +x tool.*' }),
  );

  async function run(line: string) {
    const { code, ...rest } = await runOnFreshRemoteNode(terminal, {}, line);
    return { hasSucceeded: code === 0, ...rest };
  }

  /** GNU parallel keeps files in its home, which is not part of the result. */
  const runParallel = (line: string) =>
    run(`export PARALLEL_HOME=${terminal.folder}\n${line.replaceAll('RUN', 'parallel --will-cite --keep-order')}`);

  async function compare(line: string, hasSucceeded: boolean): Promise<void> {
    const expected = await runParallel(line);
    expect(expected).toMatchObject({ hasSucceeded });
    expect(await run(line.replaceAll('RUN', 'das run'))).toEqual(expected);
  }

  return { run, compare };
}
