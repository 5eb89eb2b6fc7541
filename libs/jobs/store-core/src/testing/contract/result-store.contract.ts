/// <reference types="jest" />
import { accessRules } from './access.contract.js';
import { quotaRules } from './quotas.contract.js';
import { repeatRules } from './repeats.contract.js';
import { savePlanRules } from './save-plan.contract.js';
import { objectRules } from './objects.contract.js';
import { changeRules } from './changes.contract.js';
import { commandOutputRules } from './command-output.contract.js';
import { commitRules } from './commits.contract.js';
import { sessionRules } from './sessions.contract.js';
import { openJobRules } from './open-jobs.contract.js';
import { inputRules } from './input.contract.js';
import { lastCommitRules } from './last-commits.contract.js';
import { smallJobRules } from './small-jobs.contract.js';
import { liveAttemptRules } from './live-attempts.contract.js';
import { lockRules } from './locks.contract.js';
import { keyRules } from './keys.contract.js';
import { resubmissionRules } from './resubmissions.contract.js';
import { Scenario, type StoreHarness } from './scenario.js';
import { splitRules } from './split.contract.js';
import { checkpointRules } from './checkpoints.contract.js';
import { stagingRules } from './staging.contract.js';
import { startRules } from './starts.contract.js';
import { termRules } from './terms.contract.js';
import { timingRules } from './timing.contract.js';
import { userTextRules } from './user-text.contract.js';
import { viewRules } from './views.contract.js';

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
      repeatRules,
      commitRules,
      lastCommitRules,
      resubmissionRules,
      stagingRules,
      checkpointRules,
      timingRules,
      viewRules,
      commandOutputRules,
      userTextRules,
      termRules,
      liveAttemptRules,
      smallJobRules,
      lockRules,
      startRules,
      quotaRules,
      changeRules,
      sessionRules,
      accessRules,
    ];
    for (const rules of all) rules(setup);
  });
}
