import { describeMissingService } from '@das/contracts';
import { useEffect, useState } from 'react';
import { useSession } from '../api.js';
import { formatAge } from '../format.js';
import { type Connection, useLive } from '../live/connection.js';
import styles from './frame.module.css';

/** Appears if the node, the message bus, a service or the database does not respond. */
export function Banner() {
  const connection = useLive('connection');
  const cluster = useLive('cluster');
  const services = useLive('services');
  const isLost = connection?.state === 'lost';
  useEffect(() => {
    document.documentElement.toggleAttribute('data-lost', isLost);
  }, [isLost]);
  if (isLost) return <LostBanner connection={connection} />;
  if (services)
    return (
      <p className={styles.banner} role="status">
        <b>The cluster is incomplete:</b>{' '}
        {services.missing.map((service) => describeMissingService(service, services.node)).join('; ')}.
      </p>
    );
  if (cluster?.isStoreAway !== true) return null;
  return (
    <p className={styles.banner} role="status">
      <b>The database does not respond.</b> Running items continue, and results stay on disk until the database
      responds.
    </p>
  );
}

/** Has no link to another node. The page cannot check who listens at an address, and the user would enter a token there. */
function LostBanner({ connection: { at, isBusAway = false } }: { readonly connection: Connection }) {
  const session = useSession().data;
  const cluster = useLive('cluster');
  const [now, setNow] = useState(Date.now);
  useEffect(() => {
    const timer = window.setInterval(() => setNow(Date.now()), 1_000);
    return () => window.clearInterval(timer);
  }, []);
  const own = session?.node;
  return (
    <section className={styles.banner} aria-label="Connection">
      <span role="status">
        <b>
          {own ?? 'The node'} {isBusAway ? 'cannot reach the message bus' : 'does not respond'}.
        </b>
        {isBusAway && ' Running items continue.'}
      </span>{' '}
      {cluster !== undefined && `The data on this page is ${formatAge(now - at)} old.`}{' '}
      {!isBusAway && (
        <span>
          Its service job-splitter serves this page. Run <code>das open</code> to continue on another node.
        </span>
      )}
    </section>
  );
}
