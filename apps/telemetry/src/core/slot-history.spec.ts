import type { NodeStatus } from '@das/contracts';
import { toEpochMs, parseNodeId } from '@das/kernel';
import { SlotHistory, jobsPerStepMax, stepsMax } from './slot-history.js';

const start = 1_800_000_000_000;
const at = (seconds: number) => toEpochMs(start + seconds * 1_000);
const status = (slotJobs: readonly string[], change: Partial<NodeStatus> = {}): NodeStatus => ({
  node: parseNodeId('n'),
  slots: 8,
  running: slotJobs.length,
  queued: 0,
  committing: 0,
  workers: 0,
  rssBytes: 0,
  draining: false,
  agoMs: 0,
  jobSlots: Object.fromEntries(slotJobs.map((job) => [job, slotJobs.filter((one) => one === job).length])),
  ...change,
});
const machine = (cpu: number) => ({ machine: { cpu, memoryBytes: 1, memoryAllBytes: 2, upMs: 3 } });

describe('SlotHistory', () => {
  it('averages the samples of a step', () => {
    const history = new SlotHistory();
    history.record([status(['a', 'a'], machine(0.2))], at(0));
    history.record([status(['a', 'b'], machine(0.4))], at(1));
    const { all, jobs, other, stepMs, cpu, until } = history.read(15, at(1));
    expect(all.length).toEqual(stepsMax);
    expect(all.at(-1)).toBe(8);
    expect(all.at(-2)).toBe(0);
    expect(stepMs).toBe(2_000);
    expect(until).toEqual(at(2));
    expect(jobs.map(({ id, slots }) => [id, slots.at(-1)])).toEqual([
      ['a', 1.5],
      ['b', 0.5],
    ]);
    expect(other.at(-1)).toBe(0);
    expect(cpu['n' as never]?.length).toBe(45);
    expect(cpu['n' as never]?.at(-1)).toBe(0.3);
    expect(cpu['n' as never]?.at(-2)).toBe(null);
  });

  it('shows the five largest jobs, and adds up the others', () => {
    const history = new SlotHistory();
    history.record([status(['a', 'a', 'b', 'c', 'd', 'e', 'f', 'f'])], at(0));
    const { jobs, other } = history.read(180, at(0));
    expect(jobs.map(({ id }) => id).sort()).toHaveLength(5);
    expect(jobs.slice(0, 2).map(({ id }) => id)).toEqual(['a', 'f']);
    expect(other.at(-1)).toBe(1);
  });

  it('forgets steps that are older than the range, and small jobs of finished steps', () => {
    const history = new SlotHistory();
    const many = Array.from({ length: jobsPerStepMax + 10 }, (_, i) => `j${i}`);
    history.record([status([...many, 'j0'])], at(0));
    history.record([{ ...status([]), jobSlots: undefined }], at(2));
    expect(history.read(15, at(2)).other.at(-2)).toBe(many.length + 1 - 6);
    history.record([status([])], at(15 * 60 + 2));
    const { all, jobs } = history.read(15, at(15 * 60 + 2));
    expect(all.filter((slots) => slots > 0).length).toBe(1);
    expect(jobs).toEqual([]);
    expect(history.read(1_440, at(15 * 60 + 2)).jobs).toHaveLength(5);
  });

  it('records the load of a limited number of nodes', () => {
    const history = new SlotHistory();
    const nodes = Array.from({ length: 60 }, (_, i) => status([], { node: parseNodeId(`n${i}`), ...machine(1) }));
    history.record(nodes, at(0));
    expect(Object.keys(history.read(15, at(0)).cpu)).toHaveLength(50);
  });
});
