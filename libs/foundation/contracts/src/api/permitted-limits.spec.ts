import type { NodeView } from '../api-bodies.js';
import { checkPermittedLimits } from './permitted-limits.js';

const createNode = (name: string, processes?: number, state = 'alive'): NodeView =>
  ({
    name,
    state,
    slots: 2,
    limits: processes && { memoryBytes: 1, fileBytes: 1, scratchBytes: 1, processes },
  }) as NodeView;
const small = createNode('small', 10);
const large = createNode('large', 100);
const wanted = { limits: { processes: 50 } };

describe('checkPermittedLimits', () => {
  it('counts a reserved node only for a job that names it, and accepts a job whose host is still missing', () => {
    const nodes = [small, { ...large, isReserved: true }];
    const check = (more: object) => () => checkPermittedLimits({ ...wanted, ...more }, nodes);
    for (const hosts of [undefined, { large: 0 }, { small: null, late: 0 }]) expect(check({ hosts })).toThrow('small');
    for (const hosts of [{ large: null }, { late: 1 }]) expect(check({ hosts })).not.toThrow();
    expect(check({ hosts: { large: 1, small: 1 }, cpus: 2 })).toThrow('--cpus');
  });

  it('considers only the nodes of the placement', () => {
    expect(() => checkPermittedLimits(wanted, [small, large])).not.toThrow();
    expect(() => checkPermittedLimits({ ...wanted, placement: { name: ['small'] } }, [small, large])).toThrow(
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
    expect(() => checkPermittedLimits(needs, nodes)).toThrow(expect.objectContaining({ details }));
  });

  it('accepts a job while a new node has not reported its limits, but does not wait for a node that has left', () => {
    expect(() => checkPermittedLimits(wanted, [small, createNode('new')])).not.toThrow();
    expect(() => checkPermittedLimits(wanted, [small, createNode('old', undefined, 'left')])).toThrow();
  });
});
