/// <reference types="jest" />
import { accessRules } from './contract/access.contract.js';
import { savePlanRules } from './contract/save-plan.contract.js';
import { objectRules } from './contract/objects.contract.js';
import { changeRules } from './contract/changes.contract.js';
import { commandOutputRules } from './contract/command-output.contract.js';
import { commitRules } from './contract/commits.contract.js';
import { sessionRules } from './contract/sessions.contract.js';
import { openJobRules } from './contract/open-jobs.contract.js';
import { outcomeRules } from './contract/outcome.contract.js';
import { inputRules } from './contract/input.contract.js';
import { lastCommitRules } from './contract/last-commits.contract.js';
import { liveAttemptRules } from './contract/live-attempts.contract.js';
import { lockRules } from './contract/locks.contract.js';
import { keyRules } from './contract/keys.contract.js';
import { retryRules } from './contract/retries.contract.js';
import { Scenario, type StoreHarness } from './contract/scenario.js';
import { splitRules } from './contract/split.contract.js';
import { stagingRules } from './contract/staging.contract.js';
import { startRules } from './contract/starts.contract.js';
import { termRules } from './contract/terms.contract.js';
import { timingRules } from './contract/timing.contract.js';
import { userTextRules } from './contract/user-text.contract.js';
import { viewRules } from './contract/views.contract.js';

export type { StoreHarness };

/** The contract suite that every {@link ResultStore} must pass. `start` returns a new, empty store for each test. Runs in Jest. */
export function resultStoreContract(name: string, start: () => Promise<StoreHarness>): void {
  describe(`ResultStore contract: ${name}`, () => {
    const open: StoreHarness[] = [];
    const setup = async () => {
      const harness = await start();
      open.push(harness);
      const scenario = new Scenario(harness.store, harness.other, harness.locks);
      await scenario.lead();
      return scenario;
    };
    afterEach(async () => {
      for (const harness of open.splice(0)) await harness.close();
    });
    const all = [
      inputRules,
      openJobRules,
      objectRules,
      keyRules,
      splitRules,
      savePlanRules,
      commitRules,
      lastCommitRules,
      outcomeRules,
      retryRules,
      stagingRules,
      timingRules,
      viewRules,
      commandOutputRules,
      userTextRules,
      termRules,
      liveAttemptRules,
      lockRules,
      startRules,
      changeRules,
      sessionRules,
      accessRules,
    ];
    for (const rules of all) rules(setup);
  });
}
