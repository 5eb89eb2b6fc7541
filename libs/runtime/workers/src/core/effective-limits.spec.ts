import { testNodeLimits } from '@das/sandbox/testing';
import { combineLimits } from './effective-limits.js';

const mib = 1024 * 1024;

describe('the limits of a job on a node', () => {
  it('come from the job or else from the node, and their messages name the source', () => {
    const low = combineLimits({ memoryBytes: 512 * mib }, testNodeLimits);
    expect({ memoryBytes: low.memoryBytes, processes: low.processes }).toEqual({
      memoryBytes: 512 * mib,
      processes: 256,
    });
    expect(low.words.memory.message).toBe('needed more than 512 MiB of memory (limit of the job; raise --memory)');
    expect(low.words.processes.message).toBe('needed more than 256 processes and threads (limit of the node)');
  });

  it('suggest no setting if the worker could use the whole machine', () => {
    const { words } = combineLimits({}, { ...testNodeLimits, memoryBytes: testNodeLimits.total.memoryBytes });
    expect(words.memory.message).toBe('needed more than 4 GiB of memory (all that the node has for its jobs)');
  });

  it('are the limits of the node if the job has none', () => {
    const bounds = combineLimits({}, testNodeLimits);
    expect(bounds).toMatchObject({ ...testNodeLimits, itemOutputBytes: 16 * mib, logBytes: 1_000_000 });
    expect({ cpuMs: bounds.cpuMs, wallMs: bounds.wallMs, stepOutputBytes: bounds.stepOutputBytes }).toEqual({
      cpuMs: undefined,
      wallMs: undefined,
      stepOutputBytes: undefined,
    });
  });
});
