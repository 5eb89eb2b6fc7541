import { testSeed } from '@das/testing/run';
import * as fc from 'fast-check';
import { type TestCluster, clusterForTests } from '../../support/harness.js';
import { counterForTests } from './counter.js';
import { type Scenario, checkScenario, drawScenarios } from './scenarios.js';

/** Declares one test for each random job. A failure shows the whole scenario. */
export function testEffects(
  runs: { readonly calm: number; readonly pauses: number; readonly losses: number },
  offset = 0,
): void {
  const counter = counterForTests();
  const testEach = (running: TestCluster, scenarios: fc.Arbitrary<Scenario>, count: number): void =>
    it.each(Array.from({ length: count }, (_, index) => offset * 1_000 + index))('scenario %i', (index) =>
      fc.assert(
        fc.property(fc.noBias(scenarios), (scenario) => checkScenario(running, counter, scenario)),
        { seed: testSeed + index, numRuns: 1, endOnFailure: true },
      ),
    );

  describe('an item runs at most once more than its retries allow', () => {
    const running = clusterForTests({ nodes: 2 });
    testEach(running, drawScenarios('none', 'none', 'cancel', 'drain'), runs.calm);
  });

  describe('with real detectors', () => {
    const running = clusterForTests({ nodes: 2, detectors: 'real' });
    describe.each(['stop', 'stall'] as const)('the %s of a node repeats no item', (event) =>
      testEach(running, drawScenarios(event), runs.pauses),
    );
    describe('the status covers each item that has run again after the loss of a node', () =>
      testEach(running, drawScenarios('kill', 'restart'), runs.losses));
  });
}
