import { useEffect } from 'react';
import { useLive } from '../live/connection.js';
import ui from '../ui/ui.module.css';
import { AddMachineButton } from './add-machine.js';
import { AlertsPanel } from './alerts-panel.js';
import { ChangesPanel, useNow } from './changes-panel.js';
import styles from './cluster.module.css';
import { describeJobs, describeReturn, describeCluster } from './headline.js';
import { JobsPanel } from './jobs-panel.js';
import { NodesPanel } from './nodes-panel.js';
import { SlotsPanel } from './slots-panel.js';
import { SurvivalPanel } from './survival-panel.js';

/** The first page. It shows whether the cluster has problems, which jobs use the slots, and what has changed. */
export function ClusterPage() {
  const cluster = useLive('cluster');
  const now = useNow();
  const title = cluster === undefined ? 'Cluster' : describeCluster(cluster);
  useEffect(() => {
    document.title = `${title} · DAS Node`;
  }, [title]);
  return (
    <>
      <div className={ui.head}>
        <div>
          <h1>{title}</h1>
          <p>
            {cluster === undefined || cluster.isStoreAway === true
              ? '\u00a0'
              : `${describeJobs(cluster.jobs)} ${describeReturn(cluster, now)}`}
          </p>
        </div>
        <AddMachineButton />
      </div>
      <SlotsPanel />
      <div className={`${ui.columns} ${styles.columns}`}>
        <div>
          <NodesPanel />
          <JobsPanel />
        </div>
        <div>
          <ChangesPanel />
          <AlertsPanel />
          <SurvivalPanel />
        </div>
      </div>
    </>
  );
}
