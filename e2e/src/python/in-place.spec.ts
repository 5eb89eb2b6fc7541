// @tier slice
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { pythonClusterForTests, pythons, withoutInPlace } from './pytest.js';

needs('pytest', 'cloudpickle', 'numpy', 'tqdm');

describe('das_node in place', () => {
  const { runPytest } = pythonClusterForTests(pythons.debian, {
    slots: 3,
    inPlace: true,
    env: { HOME: createTestFolder() },
  });
  it('gives the same results as local pools', () => runPytest(['tests/test_in_place.py']));
  it('passes its other tests', () => runPytest(['tests', ...withoutInPlace]));
});
