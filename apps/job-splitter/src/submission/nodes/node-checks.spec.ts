import { type NodeView, listNewOptions, softwareVersion } from '@das/contracts';
import { checkKnownOptions } from './node-checks.js';

const createNode = (name: string, more: Partial<NodeView>) =>
  ({ name, state: 'alive', role: 'worker', slots: 1, version: '0.0.9', ...more }) as NodeView;
const first = createNode('first', { role: 'authority', version: softwareVersion, slots: 0 });
const oldWorker = createNode('old', {});
const newWorker = createNode('new', { newOptions: ['colour'] });
const check =
  (...nodes: NodeView[]) =>
  () =>
    checkKnownOptions(['colour'], {}, [first, ...nodes]);

it('counts an option or a limit as new if it is set, and the first release lacks it', () => {
  const options = { retries: 1, colour: 'red', shape: undefined, limits: { cpuMs: 1, watts: 2 } };
  expect(listNewOptions(options)).toEqual(['colour', 'limits.watts']);
});

describe('a job with a new option', () => {
  it('needs one worker of its placement that knows the option', () => {
    expect(check(oldWorker, newWorker)).not.toThrow();
    expect(check(oldWorker)).toThrow('the option colour is too new for old (0.0.9)');
    expect(() =>
      checkKnownOptions(['colour'], { placement: { name: ['old'] } }, [first, oldWorker, newWorker]),
    ).toThrow('too new');
  });

  it('may wait for the nodes that the cluster requests', () => {
    expect(check({ ...oldWorker, requestsNodes: true })).not.toThrow();
  });

  it.each(['alive', 'dead', 'left'] as const)('is refused while an older control node is %s', (state) => {
    expect(check(newWorker, createNode('second', { role: 'control', state }))).toThrow('too new for second');
  });

  it('is refused in a cluster without roles until each older node has left', () => {
    expect(check(newWorker, createNode('other', { role: undefined }))).toThrow('too new for other');
    expect(check(newWorker, createNode('other', { role: undefined, state: 'left' }))).not.toThrow();
  });
});
