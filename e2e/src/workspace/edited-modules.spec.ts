// @tier ci
import { createTestFolder } from '@das/testing/folder';
import { readJobId, runDasLine } from '../support/command-line.js';
import { clusterForTests, shared, writeFiles } from '../support/harness.js';

const running = clusterForTests(shared.twoNodes);

describe('after an edit of an imported module', () => {
  it.each([
    ['job.py', 'import rate\ndef map(n):\n  assert int(n) < rate.END\n  return rate.RATE', 'rate.py', 'RATE, END = #'],
    [
      'job.mjs',
      "import { rate, end } from './rate.mjs'; export function map(n) { if (n >= end) throw new Error('late'); return rate; }",
      'rate.mjs',
      'export const [rate, end] = [#];',
    ],
  ])('%s mixes two versions only on request', async (script, text, module, moduleText) => {
    const folder = createTestFolder();
    const das = (line: string) => runDasLine(running, folder, `das ${line}`);
    await writeFiles(folder, { [script]: text, [module]: moduleText.replace('#', '19, 2') });
    const run = `run ${script} --range 0:4 --retries 1`;
    const first = readJobId(await das(run));

    await writeFiles(folder, { [module]: moduleText.replace('#', '7, 4') });
    const refusal = expect.stringContaining(`${module} has changed`) as unknown;
    expect(await das(`retry ${first}`)).toMatchObject({ code: 2, stdout: '', stderr: refusal });
    expect(await das(`retry ${first} --yes`)).toMatchObject({ code: 0, stdout: '19\n19\n7\n7\n' });

    await writeFiles(folder, { [module]: moduleText.replace('#', '100, 4') });
    expect(await das(`${run} --resume`)).toMatchObject({ code: 0, stdout: '100\n'.repeat(4) });
    expect((await das(`${run} --resume`)).stderr).toContain('resumed 4 of 4');
  });

  it('a command keeps its results, as after an edit of its program, and names the module', async () => {
    const folder = createTestFolder();
    const resume = "das run --resume 'python3 job.py {}' ::: 1";
    await writeFiles(folder, { 'job.py': 'import rate; print(rate.RATE)', 'rate.py': 'RATE = 19' });
    await runDasLine(running, folder, resume);
    await writeFiles(folder, { 'rate.py': 'RATE = 7' });
    expect((await runDasLine(running, folder, `${resume} 2`)).stderr).toContain('rate.py has changed after kept items');
  });
});
