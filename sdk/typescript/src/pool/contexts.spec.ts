// @isolated The hooks stay registered.
import { isFinal } from '../fail.js';
import { registerContext, restoreContext } from './contexts.js';

describe('a captured context', () => {
  it('fails its item without a retry if the worker lacks the hook, or the hook omits the call', async () => {
    registerContext('idle', { capture: () => undefined, restore: () => undefined });
    const run = jest.fn();
    const settle = (name: string) =>
      Promise.resolve(restoreContext({ [name]: 1 }, run)).catch((error: unknown) => error);
    const errors = [await settle('unknown'), await settle('idle')];
    expect(errors.map(String)).toEqual([
      expect.stringContaining('Import the file'),
      expect.stringContaining('must call'),
    ]);
    expect(errors.every(isFinal)).toBe(true);
    expect(run).not.toHaveBeenCalled();
  });

  it('needs a name and both functions', () => {
    expect(() => registerContext('a', { capture: () => 1 } as never)).toThrow('a name and two functions');
  });
});
