import type { NodeView } from '../api-bodies.js';
import { checkPermittedLimits } from './permitted-limits.js';

const createNode = (name: string, processes?: number, state = 'alive'): NodeView =>
  ({
    name,
    state,
    slots: 2,
    limits: processes && { memoryBytes: 1, fileBytes: 1, scratchBytes: 1, processes },
  }) as NodeView;
const [small, large] = [createNode('small', 10), createNode('large', 100)];
const wanted = { limits: { processes: 50 } };

describe('checkPermittedLimits', () => {
  it('considers only the nodes of the placement', () => {
    expect(() => checkPermittedLimits(wanted, undefined, [small, large])).not.toThrow();
    expect(() => checkPermittedLimits(wanted, { name: ['small'] }, [small, large])).toThrow(
      'no node can run this job: the job needs --limit processes=50, but small permits at most --limit processes=10',
    );
  });

  it.each([
    [{ cpus: 9 }, 'cpus', '--cpus 8'],
    [{ gpus: 3 }, 'gpus', '--gpus 2'],
    [{ cpus: 8, gpus: 1 }, 'cpus', '--cpus 2'],
  ])('refuses %j with the values that one node has', (needs, field, largest) => {
    const nodes = [
      { ...small, slots: 8 },
      { ...large, gpus: 2 },
    ];
    const details = { field, hint: expect.stringContaining(`use ${largest},`) };
    expect(() => checkPermittedLimits(needs, undefined, nodes)).toThrow(expect.objectContaining({ details }));
  });

  it('accepts a job while a new node has not reported its limits, but does not wait for a node that has left', () => {
    expect(() => checkPermittedLimits(wanted, undefined, [small, createNode('new')])).not.toThrow();
    expect(() => checkPermittedLimits(wanted, undefined, [small, createNode('old', undefined, 'left')])).toThrow();
  });
});
