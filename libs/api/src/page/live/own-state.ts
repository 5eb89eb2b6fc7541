import { type Identity, getVisibleOwner } from '../../shared/caller.js';
import type { Owners } from '../../shared/owners.js';
import type { LiveState } from './live-state.js';

type WatchedState = Pick<LiveState, 'getCluster' | 'getLiveJobs' | 'getLiveJob' | 'getChanges'>;

/** Returns the shared state without the rows, alerts and changes of jobs that the caller cannot see. */
export function restrictState(state: LiveState, owners: Owners, caller: Identity): WatchedState {
  const owner = getVisibleOwner(caller);
  if (owner === undefined) return state;
  return {
    getLiveJob: (id) => state.getLiveJob(id),
    getChanges: async () => owners.filter(caller, await state.getChanges()),
    async getCluster() {
      const cluster = await state.getCluster();
      return { ...cluster, alerts: await owners.filter(caller, cluster.alerts) };
    },
    async getLiveJobs() {
      const [{ now, rows: all }, { counts }] = await Promise.all([state.getLiveJobs(), state.getSummary(owner)]);
      const rows = (
        await owners.filter(
          caller,
          all.map((row) => ({ job: row.id, row })),
        )
      ).map(({ row }) => row);
      const count = (group: string): number => rows.filter((row) => row.state === group).length;
      return { now, rows, counts: { ...counts, running: count('running'), waiting: count('waiting') } };
    },
  };
}
