import { testSeed } from '@das/testing/run';
import fc from 'fast-check';
import { clusterForTests } from '../../support/harness.js';
import { counterForTests } from './counter.js';
import { checkScenario, drawScenarios } from './scenarios.js';

/** Declares one test for each random job. Its title has the whole scenario. */
export function testEffects(runs: { readonly calm: number; readonly losses: number }, offset = 0): void {
  const counter = counterForTests();
  const seed = testSeed + offset;

  describe('an item runs at most once more than its retries allow', () => {
    const running = clusterForTests({ nodes: 2 });
    const scenarios = fc.sample(drawScenarios('none', 'none', 'cancel', 'drain'), {
      seed,
      numRuns: runs.calm,
      unbiased: true,
    });
    it.each(scenarios)('%j', (scenario) => checkScenario(running, counter, scenario));
  });

  describe('the status covers each item that has run again after the loss of a node', () => {
    const running = clusterForTests({ nodes: 2, detectors: 'real' });
    const scenarios = fc.sample(drawScenarios('kill', 'restart'), { seed, numRuns: runs.losses, unbiased: true });
    it.each(scenarios)('%j', (scenario) => checkScenario(running, counter, scenario));
  });
}
