import process from 'node:process';
import { createTestFolder } from '@das/testing/folder';
import { executorConfig } from '../config.js';
import { type Machine, readNodeLimits, toNodeLimits } from './node-limits.js';

const gib = 2 ** 30;
const getLimits = (env: object, machine: Partial<Machine> = {}) =>
  toNodeLimits(executorConfig.parse(env), {
    memoryBytes: 40 * gib,
    diskBytes: 100 * gib,
    processLimits: '',
    ...machine,
  });

describe('the limits of a node', () => {
  it('are by default what the machine has, less a reserve', () => {
    const sizes = { memoryBytes: 36 * gib, fileBytes: 99 * gib, scratchBytes: 99 * gib };
    expect(getLimits({})).toEqual({
      ...sizes,
      processes: 4_096,
      total: { memoryBytes: 36 * gib, diskBytes: 99 * gib },
    });
  });

  it.each([
    [1, 0.5],
    [4, 3],
    [512, 504],
  ])('leave the node a reserve of %d GiB of memory: workers get %d GiB', (all, usable) => {
    expect(getLimits({}, { memoryBytes: all * gib }).memoryBytes).toBe(usable * gib);
  });

  it('stay below the memory of a container, because Kubernetes kills all its processes if one exceeds it', () => {
    const limit = jest.spyOn(process, 'constrainedMemory').mockReturnValue(gib);
    const limits = readNodeLimits(executorConfig.parse({}), createTestFolder());
    limit.mockRestore();
    expect({ limits: limits.memoryBytes, total: limits.total.memoryBytes }).toEqual({
      limits: gib / 2,
      total: gib / 2,
    });
  });

  it('are lowered by the settings of the operator', () => {
    expect(getLimits({ DAS_MEMORY_MB: '1024' })).toMatchObject({ memoryBytes: gib, total: { memoryBytes: gib } });
  });

  it('do not promise more than the hard limits of its process', () => {
    const processLimits = 'Max file size   unlimited   unlimited   bytes\nMax processes   100   1000   processes\n';
    expect(getLimits({}, { processLimits })).toMatchObject({ processes: 1_000, fileBytes: 99 * gib });
  });
});
