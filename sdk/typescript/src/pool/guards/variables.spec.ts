import { guardVariables } from './variables.js';

it('sees each way to ask for one withheld variable', () => {
  const env: NodeJS.ProcessEnv = {};
  const seen: string[] = [];
  const replaced = jest.replaceProperty(process, 'env', env);
  guardVariables(new Set(['WITHHELD_A', 'WITHHELD_B']), [], (name) => void seen.push(name));
  replaced.restore();
  expect(env['WITHHELD_A']).toBeUndefined();
  expect('WITHHELD_B' in env).toBe(false);
  expect('UNKNOWN_C' in env).toBe(false);
  expect(seen).toEqual(['WITHHELD_A', 'WITHHELD_B']);
});
