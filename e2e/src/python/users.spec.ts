// @tier release
// Uses the package as people do: in a notebook, and installed from its wheel.
import { readFileSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { repository } from '../support/harness.js';
import { pythonClusterForTests, pythons, runChecked } from './pytest.js';

needs('notebook', 'pandas', 'pytest', 'python-build', 'scikit-learn', 'tqdm');

const python = pythons.debian;

/** Runs a notebook in a kernel, and prints the outputs of its cells. A cell that fails raises an exception. */
const executeNotebook = `
import json, sys, nbclient, nbformat
notebook = nbclient.execute(nbformat.read(sys.argv[1], as_version=4))
print(json.dumps([cell.get('outputs') for cell in notebook.cells]))`;

const useWheel = `
import importlib.metadata, importlib.util, das_node
with das_node.Cluster() as cluster:
    print(list(cluster.map(lambda n: n * n, range(4))))
print(das_node.__file__)
print(importlib.metadata.version('das-node'), importlib.util.find_spec('das'))`;

describe('das_node', () => {
  const { getEnv, runPytest } = pythonClusterForTests(python);

  it('runs the example notebook in a kernel', async () => {
    const folder = createTestFolder();
    const notebook = join(repository, 'examples/notebook/digits.ipynb');
    const outputs = await runChecked([python, '-c', executeNotebook, notebook], folder, getEnv());
    for (const shown of ['100%', 'ValueError', '<table', "'gamma': 0.001"]) expect(outputs).toContain(shown);
  });

  it('shows output and tracebacks under their cells', () => runPytest([`${__dirname}/test_notebook.py`]));

  it('works after its wheel is installed, which is small and has no module `das`', async () => {
    const folder = createTestFolder();
    const env = { ...getEnv(), PYTHONPATH: '' };
    const run = (...words: string[]): Promise<string> => runChecked(words, folder, env);
    const build = `await (await import('${repository}/tools/package/wheel.mjs')).buildWheel('.')`;
    await run(process.execPath, '--input-type=module', '-e', build);
    const [wheel = ''] = readdirSync(folder);
    expect(statSync(join(folder, wheel)).size).toBeLessThan(300_000);
    expect(await run(python, '-m', 'zipfile', '--list', wheel)).toContain('das_node/py.typed');

    const fromArchive = await runChecked([python, '-c', useWheel], folder, { ...env, PYTHONPATH: join(folder, wheel) });
    expect(fromArchive).toContain('[0, 1, 4, 9]');

    await run(python, '-m', 'venv', '--without-pip', '--system-site-packages', 'venv');
    await run('venv/bin/python', '-m', 'pip', 'install', '--no-index', '--no-cache-dir', wheel);
    const { version } = JSON.parse(readFileSync(join(repository, 'package.json'), 'utf8')) as { version: string };
    expect((await run('venv/bin/python', '-c', useWheel)).split('\n')).toEqual([
      '[0, 1, 4, 9]',
      expect.stringContaining(join(folder, 'venv')),
      expect.stringMatching(`^${version.split('-')[0]}\\S* None$`),
      '',
    ]);
  });
});
