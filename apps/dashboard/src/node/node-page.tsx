import { useQuery } from '@tanstack/react-query';
import { client } from '../api.js';
import { DrainButton } from '../cluster/drain-button.js';
import { endSentence } from '../format.js';
import { useLive, useNodeTime } from '../live/connection.js';
import { useNodes } from '../live/use-nodes.js';
import { useTitle } from '../route.js';
import { RunningPanel } from '../running/running-panel.js';
import { Facts } from '../ui/facts.js';
import { Failed, Loading, Panel } from '../ui/panel.js';
import ui from '../ui/ui.module.css';
import { describeNode, listDetails, listResources } from './node-facts.js';
import styles from './node.module.css';

const pollMs = 5_000;
const timeFormat = new Intl.DateTimeFormat('en-GB', { dateStyle: 'short', timeStyle: 'medium' });

/** The newest lines that the services of a node logged. If the node stops, the lines that were already loaded stay. */
function NodeLog({ node }: { readonly node: string }) {
  const { data, error, refetch } = useQuery({
    queryKey: ['node-log', node],
    queryFn: () => client.call('GET /v1/nodes/{node}/log', { node }),
    refetchInterval: pollMs,
    retry: false,
  });
  return (
    <Panel
      title="Log"
      note="the newest lines of its services, newest first; the output of scripts is on the page of their job"
    >
      {error !== null && <Failed error={error} retry={() => void refetch()} />}
      {data === undefined && error === null && <Loading />}
      {data !== undefined && (
        <div className={styles.log} tabIndex={0} role="log" aria-live="off" aria-label={`Log of ${node}`}>
          {[...data.lines].reverse().map(({ at, service, level, message }, i) => (
            <p key={i} data-level={level}>
              <span>{timeFormat.format(at)}</span>
              <span>{service}</span>
              <samp>{level === 'info' ? message : `${level === 'warn' ? 'warning' : level}: ${message}`}</samp>
            </p>
          ))}
        </div>
      )}
    </Panel>
  );
}

/** The page of one node: what it has, what it runs, and what it logged. */
export function NodePage({ name }: { readonly name: string }) {
  const cluster = useLive('cluster');
  const nodes = useNodes({ name, limit: 10 });
  const now = useNodeTime();
  useTitle(`${name} · DAS Node`);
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
