// @tier release
import { needs } from '@das/testing/run';
import { compareCorpus, slots } from './corpus/compare.js';
import { listTests, pythonClusterForTests, pythons } from './pytest.js';

needs('pytest', 'cloudpickle', 'numpy');

describe('das_node with workspace jobs', () => {
  // One test expects that a node without the manifest refuses the job. Under Landlock, it runs no remote parts.
  const { getEnv, runPytest } = pythonClusterForTests(pythons.debian, {
    nodes: 1,
    slots,
    env: { DAS_SANDBOX: 'landlock' },
  });
  it('gives the same results as local pools', () => runPytest(listTests('workspace')));
  it('runs the corpus', () => compareCorpus(getEnv(), '{}'));
});

describe('das_node in a sandbox', () => {
  const { getEnv, runPytest } = pythonClusterForTests(pythons.debian, { nodes: 1, slots, sandbox: true });
  it('sends values', () => runPytest(listTests('values')));
  it('runs the programs with own modules', () => compareCorpus(getEnv(), '{"sandbox": true}', 'modules.txt'));
});
