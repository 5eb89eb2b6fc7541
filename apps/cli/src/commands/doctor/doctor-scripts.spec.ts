import type { NodeView } from '@das/contracts';
import { checkLimits, checkSandboxes } from './doctor-scripts.js';

const node = (name: string, more: Partial<NodeView>): NodeView =>
  ({ name, state: 'alive', slots: 1, ...more }) as unknown as NodeView;

describe('das doctor', () => {
  it('reports whether the limits of a job include child processes, and what happens if they do not', () => {
    const found = checkLimits([
      node('a', { cgroupLimits: ['processes', 'memory'] }),
      node('b', { cgroupLimits: [] }),
      node('c', { cgroupLimits: ['memory'] }),
      node('d', { cgroupLimits: ['processes'] }),
      node('old', {}),
      node('gone', { cgroupLimits: [], state: 'dead' }),
    ]);
    expect(found.map(({ level, message }) => [level, /nodes: (.*)\)$/.exec(message)?.[1]])).toEqual([
      ['ok', 'a'],
      ['warning', 'c'],
      ['warning', 'd'],
      ['warning', 'b'],
    ]);
    const memory = 'the node measures memory at intervals';
    expect(found.map(({ message }) => message.includes(memory))).toEqual([false, false, true, true]);
    expect(
      found.map(({ message }) => message.includes('the process limit counts all processes of the same user')),
    ).toEqual([false, true, false, true]);
  });

  it('warns of a sandbox without /proc', () => {
    const limited = node('b', { sandbox: 'bwrap', sandboxWarning: 'the sandbox has no /proc' });
    expect(checkSandboxes([node('a', { sandbox: 'bwrap' }), limited])).toMatchObject([
      { level: 'ok', message: 'bwrap on a' },
      { level: 'warning', message: 'on b, the sandbox has no /proc' },
    ]);
  });

  it('names the nodes without the full sandbox', () => {
    const found = checkSandboxes([node('a', { sandbox: 'bwrap' }), node('b', { sandbox: 'none' })]);
    expect(found).toMatchObject([
      { level: 'ok', message: 'bwrap on a' },
      { level: 'warning', message: expect.stringMatching(/DAS_SANDBOX=none.* on b$/) },
    ]);
  });
});
