import { lateImports, readWorkerSources } from './worker-files.js';

it('lists each standard module that a function of the worker imports, because a fork in a mount cannot load it', () => {
  const names = readWorkerSources().flatMap(([, text]) => {
    const running = text.replaceAll(/^if TYPE_CHECKING:\n( .*\n|\n)+|'''[^]*?'''|"""[^]*?"""/gm, '');
    const atTop = new Set([...running.matchAll(/^import (\w+)/gm)].map(([, name]) => name));
    const late = [...running.matchAll(/^ +(?:import (\w+)|from (\w+) import)/gm)].map(([, one, other]) => one ?? other);
    return late.filter((name) => !atTop.has(name));
  });
  expect(lateImports).toEqual(expect.arrayContaining(names));
  expect(names).toContain('gzip');
});
