import { SystemClock } from '@das/platform';
import { MachineMonitor, computeShare } from './machine-monitor.js';

describe('MachineMonitor', () => {
  it('computes the share of the processor time between two readings', () => {
    expect(computeShare({ busy: 10, all: 100 }, { busy: 40, all: 140 })).toBe(0.75);
    expect(computeShare({ busy: 10, all: 100 }, { busy: 10, all: 100 })).toBe(0);
  });

  it('measures this machine', () => {
    const { cpu, memoryBytes, memoryAllBytes, upMs } = new MachineMonitor(new SystemClock(), '.').measure();
    expect(cpu).toBeLessThanOrEqual(1);
    expect(memoryBytes).toBeLessThan(memoryAllBytes);
    expect(upMs).toBeGreaterThanOrEqual(0);
  });
});
