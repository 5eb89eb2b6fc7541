// @tier slice
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { pythonClusterForTests, pythons, withoutInPlace } from './pytest.js';

needs('pytest', 'cloudpickle', 'numpy', 'tqdm');

const startInPlace = (env = {}) =>
  pythonClusterForTests(pythons.debian, { slots: 3, inPlace: true, env: { HOME: createTestFolder(), ...env } });

describe('das_node in place', () => {
  // One test expects that a node without the proof refuses the job. Under Landlock, it runs no copy.
  const { runPytest } = startInPlace({ DAS_SANDBOX: 'landlock' });
  it('gives the same results as local pools', () => runPytest(['tests/test_in_place.py']));
});

describe('das_node with the default policy', () => {
  const { runPytest } = startInPlace();
  it('passes its other tests', () => runPytest(['tests', ...withoutInPlace]));
});
