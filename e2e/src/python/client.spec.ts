// @tier ci
import { needs } from '@das/testing/run';
import { pythonClusterForTests, pythons, withoutInPlace } from './pytest.js';

needs('pytest', 'cloudpickle', 'numpy', 'tqdm');

describe('das_node on the debian Python', () => {
  const { runPytest } = pythonClusterForTests(pythons.debian, { slots: 3 });
  it('passes its tests', () => runPytest(['tests', ...withoutInPlace]));
});
