import { useEffect } from 'react';
import { DrainButton } from '../cluster/drain-button.js';
import { endSentence } from '../format.js';
import { useLive, useNodeTime } from '../live/connection.js';
import { useNodes } from '../live/use-nodes.js';
import { RunningPanel } from '../running/running-panel.js';
import { Facts } from '../ui/facts.js';
import { Loading, Panel } from '../ui/panel.js';
import ui from '../ui/ui.module.css';
import { describeNode, listDetails, listResources } from './node-facts.js';
import { NodeLog } from './node-log.js';
import styles from './node.module.css';

/** The page of one node: what it has, what it runs, and what it logged. */
export function NodePage({ name }: { readonly name: string }) {
  const cluster = useLive('cluster');
  const nodes = useNodes({ name, limit: 10 });
  const now = useNodeTime();
  useEffect(() => {
    document.title = `${name} · DAS Node`;
  }, [name]);
  if (cluster === undefined || nodes === undefined) return <Loading />;
  const node = nodes.find((one) => one.name === name);
  if (node === undefined) return <Missing name={name} />;
  const alerts = cluster.alerts.filter((alert) => alert.node === name && alert.until === undefined);
  const problems = new Set([node.warning, node.sandboxWarning, ...alerts.map(({ text }) => text)]);
  return (
    <>
      <div className={ui.head}>
        <div>
          <h1>{name}</h1>
          <p>{describeNode(node)}</p>
          {[...problems].map((text) => text !== undefined && <p key={text}>{endSentence(text)}</p>)}
        </div>
        <div className={ui.actions}>
          <DrainButton node={node} isLarge />
        </div>
      </div>
      <div className={styles.panels}>
        <div className={`${ui.columns} ${styles.pair}`}>
          <Panel title="Resources">
            <Facts facts={listResources(node)} className={styles.facts} />
          </Panel>
          <Panel title="Labels and settings">
            <Facts facts={listDetails(node, now)} className={styles.facts} />
          </Panel>
        </div>
        {node.state === 'alive' && <RunningPanel node={name} />}
        <NodeLog node={name} />
      </div>
    </>
  );
}

const Missing = ({ name }: { readonly name: string }) => (
  <div>
    <h1>There is no node {name}</h1>
    <p>
      A node that has stopped is listed for ten minutes. Go to <a href="#/">the cluster</a>.
    </p>
  </div>
);
