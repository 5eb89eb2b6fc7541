import { toJobChangedEvent, toJobEndedEvent } from '@das/scheduler';
import { type Announcement, listSplitAnnouncements } from '@das/store';
import { store } from './bus.js';
import type { Cluster } from './cluster.js';
import type { SimNode } from './sim-node.js';

/** Sends an announcement of the store to all machines. The bus can lose it. If a service restarts meanwhile, the new process receives it. */
export function announce(cluster: Cluster, announcement: Announcement): void {
  const publish = (act: (node: SimNode) => void): void =>
    cluster.bus.tell(store, cluster.machines.values(), ({ name }) => act(cluster.getNode(name)));
  switch (announcement.kind) {
    case 'jobChanged':
    case 'blockStored':
      return publish(({ splitter }) => splitter?.handle(toJobChangedEvent(announcement.body)));
    case 'jobEnded':
      return publish(({ splitter, executor }) => {
        splitter?.handle(toJobEndedEvent(announcement.body));
        executor?.handleJobEnded(announcement.body);
      });
    case 'splitRejected': {
      const { attempt } = announcement;
      const generation = cluster.store.data.jobs.get(attempt.job)?.generation;
      return listSplitAnnouncements(attempt, generation).forEach((next) => announce(cluster, next));
    }
    default:
      // No simulated service receives the other announcements.
      return;
  }
}
