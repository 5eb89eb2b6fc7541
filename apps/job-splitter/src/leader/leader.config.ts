import { createSettings, integerSetting } from '@das/platform';
import { z } from 'zod';

/** Settings of the scheduler on the leader. */
export const leaderConfig = z.object({
  DAS_PART_TARGET_MS: integerSetting(
    { min: 10, max: 600_000, default: 1_000 },
    'Target duration of a part (ms). A lower value distributes the work more evenly, but each part costs about 1 ms. ' +
      'A slot waits three round trips between two parts, so raise the value if nodes are far away. ' +
      'Parts last at least 5 ms for each busy slot of the cluster.',
  ),
  DAS_HEARTBEAT_TIMEOUT_MS: integerSetting(
    { min: 1_500, max: 600_000, default: 3_000 },
    'Time without heartbeats after which an executor is considered lost (ms). Its parts are then assigned to ' +
      'other nodes. Executors send a heartbeat every second.',
  ),
});

/** Injectable {@link leaderConfig}. */
export class LeaderSettings extends createSettings(leaderConfig) {}
