import { dropMissingInstances, formatInstances, summarizeServices } from '@das/contracts';
import { formatNumber } from '../format.js';
import { useLive } from '../live/connection.js';
import { Panel } from '../ui/panel.js';
import styles from './cluster.module.css';

/** The instances of each of the six services, with the nodes on which they run. */
export function ServicesPanel() {
  const cluster = useLive('cluster');
  const missing = useLive('services');
  if (cluster === undefined) return null;
  // The live state of a large cluster has a summary, and only some of the nodes.
  const services = dropMissingInstances(
    cluster.summary?.services ?? summarizeServices(cluster.nodes),
    missing ?? undefined,
  );
  return (
    <Panel title="Services">
      <ul className={styles.changes}>
        {services.map((one) => (
          <li key={one.service} data-kind={one.running.count > 0 && one.lost.count === 0 ? 'good' : 'bad'}>
            <i aria-hidden="true" />
            <b>{one.service}</b>
            <data value={one.running.count}>{formatNumber(one.running.count)} running</data>
            <span>{formatInstances(one)}</span>
          </li>
        ))}
      </ul>
    </Panel>
  );
}
