// @tier ci
// `topics.spec.ts` has the rarer features. `newest.spec.ts` also runs the topics that wait for leases and time limits.
import { needs } from '@das/testing/run';
import { compareCorpus } from './corpus/compare.js';
import { listTests, pythonClusterForTests, pythons } from './pytest.js';

needs('pytest', 'cloudpickle', 'numpy', 'tqdm');

describe('das_node on the debian Python', () => {
  const { getEnv, runPytest } = pythonClusterForTests(pythons.debian, { slots: 3 });

  it('passes its tests', () => runPytest(listTests('connection', 'failures', 'map', 'modules', 'values', 'visible')));

  it('submits the jobs of a web service', () => runPytest(listTests('services')));

  it('gives the answers of a local pool, with a subprocess as its worker', () => compareCorpus(getEnv(), 'subprocess'));
});
