import { full } from '../faults/work.js';
import { pythonClusterForTests, pythons, runChecked, sdk, withModules } from './pytest.js';

for (const name of ['debian', ...(full ? (['oldest', 'newest'] as const) : [])] as const) {
  withModules(
    pythons[name],
    'pytest',
    'cloudpickle',
  )(`das_node on the ${name} Python`, () => {
    const { runPytest } = pythonClusterForTests(pythons[name], { slots: 3 });
    it('passes its tests', () => runPytest(['tests']));
  });
}

withModules(pythons.newest, 'mypy')('the types of das_node', () => {
  it('pass mypy --strict', async () => {
    await runChecked([pythons.newest, '-m', 'mypy', '--strict', '--cache-dir=/dev/null', 'src'], sdk);
  });
});
