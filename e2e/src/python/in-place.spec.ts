// @tier release
import { needs } from '@das/testing/run';
import { pythonClusterForTests, pythons, withoutInPlace } from './pytest.js';

needs('pytest', 'cloudpickle', 'numpy', 'tqdm');

describe('das_node in place', () => {
  // One test expects that a node without the proof refuses the job. Under Landlock, it runs no copy.
  const { runPytest } = pythonClusterForTests(pythons.debian, { slots: 3, env: { DAS_SANDBOX: 'landlock' } });
  it('gives the same results as local pools', () => runPytest(['tests/test_in_place.py']));
});

describe('das_node in a sandbox', () => {
  const { runPytest } = pythonClusterForTests(pythons.debian, { slots: 3, sandbox: true });
  it('passes its other tests', () => runPytest(['tests', ...withoutInPlace]));
});
