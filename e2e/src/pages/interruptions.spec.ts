// @tier release
import { writeFiles } from '../support/harness.js';
import { machineForTests } from './machine.js';
import { followSteps, listSteps, readPage } from './page.js';

/** Returns shell text that runs a command and presses Ctrl-C during its second item. Without `set -m`, the command would ignore SIGINT. */
const interrupt = (command: string): string =>
  `set -m; ${command} & until grep -qs b started.log; do sleep 0.05; done; kill -INT $!; wait $!`;

describe('an interrupted job (needs bubblewrap)', () => {
  const openTerminal = machineForTests();

  it('continues a job after Ctrl-C, and a detached job after a stop of the cluster', async () => {
    const { folder, shell } = openTerminal();
    const [first, ...others] = listSteps(readPage('e2e/src/pages/cases/interruptions.md'));
    await writeFiles(folder, first!.files);
    const { code, stdout, stderr } = await shell(interrupt(first!.command));
    expect(code).toBe(130);
    expect(stdout).toMatch(/^converted a\nconverted b\n/);
    for (const text of ['no further item starts; waiting for the running ones', 'note: finished items are kept']) {
      expect(first!.output).toContain(text);
      expect(stderr).toContain(text);
    }
    await followSteps(others, folder, shell);
  }, 240_000);
});
