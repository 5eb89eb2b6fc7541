import { useQuery } from '@tanstack/react-query';
import { client } from '../api.js';
import { Failed, Loading, Panel } from '../ui/panel.js';
import styles from './node.module.css';

const pollMs = 5_000;
const timeFormat = new Intl.DateTimeFormat('en-GB', { dateStyle: 'short', timeStyle: 'medium' });

/** The newest lines that the services of a node logged. If the node stops, the lines that were already loaded stay. */
export function NodeLog({ node }: { readonly node: string }) {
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
