import type { AlertCode } from '@das/contracts';

interface AlertRule {
  /** Time for which the problem must exist before the alert begins (ms). */
  readonly beginAfterMs: number;
  /** Time for which the problem must be absent before the alert ends (ms). */
  readonly endAfterMs: number;
}

const second = 1_000;
const minute = 60 * second;

/**
 * For each alert, how long a problem must exist before the alert begins, and be absent before the alert ends. `endAfterMs` is longer than
 * the interval between two checks, so that a node that has just started to report alerts checks each problem before it ends an alert. The
 * only exception is `BUS_UNAVAILABLE`.
 */
export const alertRules: Readonly<Record<AlertCode, AlertRule>> = {
  // The affected node can publish this alert only after it has reconnected. The problem has ended by then, so the alert ends at once.
  BUS_UNAVAILABLE: { beginAfterMs: 10 * second, endAfterMs: 0 },
  DATABASE_UNAVAILABLE: { beginAfterMs: 10 * second, endAfterMs: 15 * second },
  // The check runs every 5 s. A service that restarts within that time causes no alert.
  SERVICE_MISSING: { beginAfterMs: 10 * second, endAfterMs: 15 * second },
  // The check runs every 10 s. A standby that restarts causes no alert.
  REDUNDANCY_LOST: { beginAfterMs: 15 * second, endAfterMs: 15 * second },
  // An election takes less than 5 s, so a change of the leader causes no alert.
  LEADER_MISSING: { beginAfterMs: 10 * second, endAfterMs: 5 * second },
  // This alert begins 8 s after the last heartbeat: a node counts as unavailable after 3 s, and the alert begins 5 s later. A restart of
  // the message bus causes no alert, because nodes reconnect within 5 s.
  NODE_UNAVAILABLE: { beginAfterMs: 5 * second, endAfterMs: 10 * second },
  WORKERS_FAIL: { beginAfterMs: 0, endAfterMs: 10 * second },
  DISK_FULL: { beginAfterMs: 10 * second, endAfterMs: minute },
  OUTPUT_WAITS: { beginAfterMs: 5 * second, endAfterMs: 10 * second },
  MEMORY_FULL: { beginAfterMs: minute, endAfterMs: minute },
  HEARTBEATS_LATE: { beginAfterMs: 0, endAfterMs: minute },
  ATTEMPTS_FAIL: { beginAfterMs: 0, endAfterMs: 5 * minute },
  JOBS_FAIL: { beginAfterMs: 0, endAfterMs: 5 * minute },
  // These three count as problems only after the time of the policy `alert-wait`, so their alerts begin at once.
  JOB_WAITS: { beginAfterMs: 0, endAfterMs: minute },
  ITEMS_BLOCK: { beginAfterMs: 0, endAfterMs: minute },
  HANDLER_HANGS: { beginAfterMs: 0, endAfterMs: 15 * second },
  // The check runs every 10 s. The handler has already failed several times, so the alert begins at once.
  JOB_SET_ASIDE: { beginAfterMs: 0, endAfterMs: 15 * second },
  // These checks run every 10 minutes, and each run begins and ends their alerts.
  CLOCK_DIFFERS: { beginAfterMs: 0, endAfterMs: minute },
  NETWORK_BLOCKED: { beginAfterMs: 0, endAfterMs: minute },
  ACCESS_UNSAFE: { beginAfterMs: 0, endAfterMs: minute },
  CREDENTIAL_EXPIRES: { beginAfterMs: 0, endAfterMs: minute },
  VERSIONS_DIFFER: { beginAfterMs: 0, endAfterMs: minute },
  DATA_AT_RISK: { beginAfterMs: 0, endAfterMs: minute },
};
