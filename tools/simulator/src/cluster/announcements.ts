import {
  type BodyOf,
  type JobRecord,
  type jobEnded as jobEndedAnnouncement,
  type jobChanged,
  isJobEnded,
} from '@das/contracts';
import type { MemoryData } from '@das/store/memory';
import { store } from './bus.js';
import type { Cluster } from './cluster.js';
import type { SimNode } from './sim-node.js';
import type { Act } from './store.js';

export type Announcer = ReturnType<typeof createNotifier>;

/**
 * Returns an announcer that sends messages to all machines over the bus. If a service restarts before a message arrives, the new process
 * receives the message.
 */
export function createNotifier(cluster: Cluster) {
  const publish = (act: (node: SimNode) => void): void =>
    cluster.bus.tell(store, cluster.machines.values(), ({ name }) => act(cluster.getNode(name)));
  return {
    ended: (body: BodyOf<typeof jobEndedAnnouncement>): void =>
      publish(({ splitter, executor }) => {
        splitter?.handleJobEnded(body);
        executor?.handleJobEnded(body);
      }),
    wake: (body: BodyOf<typeof jobChanged>): void => publish(({ splitter }) => splitter?.handleJobWake(body)),
  };
}

/** Sends the announcements that the results-store makes after a transaction. The bus can lose them. */
export function announce(act: Act, data: MemoryData, announcer: Announcer): void {
  switch (act.op) {
    case 'createJob':
      return onJobCreated(act as Act<'createJob'>, announcer);
    case 'appendBlock': {
      const { request, reply } = act as Act<'appendBlock'>;
      if (reply?.outcome === 'stored' && request.attempt) announcer.wake({ job: request.job });
      return;
    }
    case 'sealJob': {
      const { request, reply } = act as Act<'sealJob'>;
      if (reply?.outcome === 'sealed') announcer.wake({ job: request.job });
      return;
    }
    case 'commitPart': {
      const { request, reply } = act as Act<'commitPart'>;
      if (reply?.ended === true) announcer.ended({ job: request.attempt.job, state: 'succeeded' });
      return onSplitChanged(act as Act<'commitPart'>, data, announcer);
    }
    case 'restartSplit':
      return onSplitChanged(act as Act<'restartSplit'>, data, announcer);
    case 'advanceJob': {
      const { request, reply } = act as Act<'advanceJob'>;
      if (reply?.outcome === 'advanced' && isJobEnded(request.to))
        announcer.ended({ job: request.job, state: request.to });
      return;
    }
    case 'cancelJob': {
      const { request, reply } = act as Act<'cancelJob'>;
      if (reply?.outcome === 'cancelled' || reply?.outcome === 'alreadyCancelled')
        announcer.ended({ job: request.job, state: 'cancelled' });
      return;
    }
    default:
      return;
  }
}

/**
 * Announces a job. For a new job, the announcement contains the record. A job that already existed may have parts, so the leader must read
 * it from the store.
 */
function onJobCreated({ reply }: Act<'createJob'>, announcer: Announcer): void {
  if (reply === undefined || reply.job.state === 'submitted') return;
  const record: JobRecord = reply.job;
  const created = { created: record, ...(reply.started && { part: reply.started.part }) };
  announcer.wake({ job: record.spec.job, ...(reply.existed ? {} : created) });
}

function onSplitChanged(
  { op, request, reply }: Act<'restartSplit' | 'commitPart'>,
  data: MemoryData,
  announcer: Announcer,
): void {
  const { job, generation } = request.attempt;
  if (op === 'commitPart' && (request as Act<'commitPart'>['request']).sealed === undefined) return;
  if (reply?.outcome === 'committed' || reply?.outcome === 'alreadyCommitted') return announcer.wake({ job });
  const current = data.jobs.get(job)?.generation ?? generation;
  if (current <= generation) return;
  announcer.ended({ job, state: 'splitting', belowGeneration: current });
  announcer.wake({ job });
}
