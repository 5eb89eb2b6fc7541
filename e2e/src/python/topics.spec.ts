// @tier release
import { needs } from '@das/testing/run';
import { listTests, pythonClusterForTests, pythons } from './pytest.js';

needs('pytest', 'cloudpickle', 'numpy', 'tqdm');

describe('das_node on the debian Python', () => {
  const { runPytest } = pythonClusterForTests(pythons.debian, { slots: 3 });

  it('shares limits and pauses among jobs', () => runPytest(listTests('quotas')));

  it('passes batches to a function', () => runPytest(listTests('batches')));

  it('gives each call its own random numbers', () => runPytest(listTests('random')));

  it('fails where a call would lose a value or a file', () => runPytest(listTests('losses')));

  it('starts its workers as multiprocessing does', () => runPytest([...listTests('start'), '-k', 'spawn or lock']));

  it('passes large values through shared memory', () => runPytest(listTests('shared_memory')));
});
