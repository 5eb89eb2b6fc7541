import { toJobChangedEvent, toJobEndedEvent } from '@das/scheduler';
import { type Announcement, listSplitAnnouncements } from '@das/store-core';
import { store } from './bus.js';
import type { Environment } from './environment.js';
import type { NodeServices } from './node-services.js';

/** Sends an announcement of the store to all machines. The bus can lose it. If a service restarts meanwhile, the new process receives it. */
export function announce(cluster: Environment, announcement: Announcement): void {
  const publish = (act: (node: NodeServices) => void): void =>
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
