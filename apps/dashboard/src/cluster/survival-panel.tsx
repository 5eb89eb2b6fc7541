import { useLive } from '../live/connection.js';
import { Panel } from '../ui/panel.js';
import styles from './cluster.module.css';

/** The servers of the database, and whether the cluster survives the loss of one machine. */
export function SurvivalPanel() {
  const survival = useLive('cluster')?.survival;
  if (survival === undefined) return null;
  const { survives, reasons, primary, standbys } = survival;
  return (
    <Panel title="Servers" note={primary && `primary ${primary}, standbys ${standbys.join(', ') || 'none'}`}>
      <ul className={styles.changes}>
        <li data-kind={survives ? 'good' : 'note'}>
          <i aria-hidden="true" />
          <b>Survives the loss of one machine: {survives ? 'yes' : 'no'}</b>
          <span>{reasons.join('; ')}</span>
        </li>
      </ul>
    </Panel>
  );
}
