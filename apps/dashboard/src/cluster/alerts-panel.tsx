import type { Alert, AlertCode } from '@das/contracts';
import { formatAge } from '../format.js';
import { useLive } from '../live/connection.js';
import { Panel } from '../ui/panel.js';
import { useNow } from './changes-panel.js';
import styles from './cluster.module.css';

/** Active alerts, and the alerts of the last 24 hours. */
export function AlertsPanel() {
  const alerts = useLive('cluster')?.alerts;
  const now = useNow();
  const active = (alerts ?? []).filter(({ until }) => until === undefined).length;
  return (
    <Panel title="Alerts" note={alerts !== undefined && (active === 0 ? 'none now' : `${active} active`)}>
      <ul className={styles.changes}>
        {(alerts ?? []).map((alert) => (
          <li key={alert.id} data-kind={alert.until === undefined ? 'bad' : 'note'}>
            <i aria-hidden="true" />
            <b>{nameAlert(alert)}</b>
            <time>for {formatAge((alert.until ?? now) - alert.since)}</time>
            <span>{alert.until === undefined ? alert.text : `ended ${formatAge(now - alert.until)} ago`}</span>
          </li>
        ))}
      </ul>
    </Panel>
  );
}

const createTitle = (problem: string) => (node: string) => `${node}: ${problem}`;
const titles: Readonly<Record<AlertCode, (node: string) => string>> = {
  BUS_UNAVAILABLE: createTitle('no message bus'),
  DATABASE_UNAVAILABLE: () => 'No database',
  SERVICE_MISSING: () => 'A service is missing',
  REDUNDANCY_LOST: () => 'No spare server',
  LEADER_MISSING: () => 'No leader',
  NODE_UNAVAILABLE: createTitle('unavailable'),
  WORKERS_FAIL: createTitle('cannot start workers'),
  DISK_FULL: createTitle('disk nearly full'),
  OUTPUT_WAITS: createTitle('output not stored yet'),
  MEMORY_FULL: createTitle('memory nearly full'),
  HEARTBEATS_LATE: createTitle('heartbeats late'),
  ATTEMPTS_FAIL: createTitle('attempts fail'),
  JOBS_FAIL: () => 'Many jobs fail',
  JOB_WAITS: () => 'A job waits',
  ITEMS_BLOCK: () => 'Long items block all slots',
  JOB_SET_ASIDE: () => 'A handler of ended jobs fails',
  HANDLER_HANGS: () => 'A handler of ended jobs hangs',
  CLOCK_DIFFERS: () => 'Clocks differ',
  NETWORK_BLOCKED: () => 'Nodes cannot reach each other',
  ACCESS_UNSAFE: () => 'Access is unsafe',
  CREDENTIAL_EXPIRES: () => 'A credential expires',
  VERSIONS_DIFFER: () => 'Versions differ',
  DATA_AT_RISK: () => 'Data is at risk',
};

/**
 * Returns the title of an alert. If the page is older than its node, it may not know the alert. Then the title is the code of the alert.
 */
const nameAlert = ({ code, node }: Pick<Alert, 'code' | 'node'>): string =>
  (titles as Partial<typeof titles>)[code]?.(node ?? 'Many nodes') ?? code;
