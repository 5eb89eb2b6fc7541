import { createLayerFinder } from './choose-layer.js';

it.each([
  ['node_modules/a/index.js', ['main.js'], 'node_modules'],
  ['apps/api/node_modules/a/index.js', ['apps/api/main.js'], 'apps/api/node_modules'],
  ['node_modules/@shop/pdf/lib/index.js', ['node_modules/@shop/tax/index.js'], 'node_modules/@shop/pdf'],
  ['node_modules/tax/node_modules/a/index.js', ['node_modules/tax/index.js'], 'node_modules/tax/node_modules'],
  ['node_modules/a/package.json', ['node_modules/a/main.js'], undefined],
  ['my_node_modules/a/index.js', [], undefined],
  ['lib/node_modules', [], undefined],
])('%s next to %j comes with the folder %s of the layer', (path, own, folder) => {
  expect(createLayerFinder(own)(path)).toBe(folder);
});
