import { useState } from 'react';
import { useLive } from '../live/connection.js';
import { useTitle } from '../route.js';
import { Dialog } from '../ui/dialog.js';
import { Button, CommandLine, Panel } from '../ui/panel.js';
import ui from '../ui/ui.module.css';
import { AlertsPanel } from './alerts-panel.js';
import { ChangesPanel, useNow } from './changes-panel.js';
import styles from './cluster.module.css';
import { describeJobs, describeReturn, describeCluster } from './headline.js';
import { JobsPanel } from './jobs-panel.js';
import { NodesPanel } from './nodes-panel.js';
import { ServicesPanel } from './services-panel.js';
import { SlotsPanel } from './slots-panel.js';

/** The servers of the database, and whether the cluster survives the loss of one machine. */
function SurvivalPanel() {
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

/** Explains how another machine joins the cluster. The page does not show the command itself, because it contains the token. */
function AddMachineButton() {
  const [isOpen, setOpen] = useState(false);
  const close = (): void => setOpen(false);
  return (
    <div className={ui.actions}>
      <Button onClick={() => setOpen(true)}>Add a machine</Button>
      {isOpen && (
        <Dialog label="Add a machine" onClose={close}>
          <div className={ui.question}>
            <h2>Add a machine</h2>
            <p>Start the cluster with an address that other machines can reach:</p>
            <CommandLine text="das up --bind ADDRESS" />
            <p>It prints the command to run on the other machine.</p>
            <div className={ui.actions}>
              <Button onClick={close} autoFocus>
                Close
              </Button>
            </div>
          </div>
        </Dialog>
      )}
    </div>
  );
}

/** The first page. It shows whether the cluster has problems, which jobs use the slots, and what has changed. */
export function ClusterPage() {
  const cluster = useLive('cluster');
  const now = useNow();
  const title = cluster === undefined ? 'Cluster' : describeCluster(cluster);
  useTitle(`${title} · DAS Node`);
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
          <ServicesPanel />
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
