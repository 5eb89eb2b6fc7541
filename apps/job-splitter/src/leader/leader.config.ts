import { createSettings, integerSetting } from '@das/platform';
import { z } from 'zod';

/** Settings of the scheduler on the leader. */
export const leaderConfig = z.object({
  DAS_HEARTBEAT_TIMEOUT_MS: integerSetting(
    { min: 1_500, max: 600_000, default: 3_000 },
    'Time without heartbeats after which an executor is considered lost (ms). Its parts are then assigned to ' +
      'other nodes; those with effects wait at least 30 s. Executors send a heartbeat every second.',
  ),
});

/** Injectable {@link leaderConfig}. */
export class LeaderSettings extends createSettings(leaderConfig) {}
