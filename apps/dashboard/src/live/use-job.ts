import type { JobRow, JobView } from '@das/contracts';
import { useQuery } from '@tanstack/react-query';
import { useEffect } from 'react';
import { client, getSubmission, queries, useSupport } from '../api.js';
import { useLiveJob, useNodeTime, watch } from './connection.js';

/** Returns whether a job has ended. An ended job never changes its state. */
export const hasEnded = ({ state }: Pick<JobView, 'state'>): boolean =>
  ['succeeded', 'failed', 'cancelled'].includes(state);

/**
 * Returns two views of a job. `job` is the response to a request. The request is sent once at the beginning, and again when the job has
 * ended. `row` is the latest progress from the stream. Neither is kept for the next visit, when it would be outdated.
 */
export function useJob(id: string) {
  const {
    data: job,
    error,
    refetch,
  } = useQuery({ queryKey: ['job', id], queryFn: () => client.call('GET /v1/jobs/{id}', { job: id }), gcTime: 0 });
  const now = useNodeTime();
  const jobId = job?.id;
  const isOpen = job !== undefined && !hasEnded(job);
  useEffect(() => (jobId !== undefined && isOpen ? watch(`job:${jobId}`) : undefined), [jobId, isOpen]);
  const live = useLiveJob(jobId ?? '');
  const group = live?.state;
  // When the job has ended, it is requested again, because the stream does not contain its failure and its duration.
  useEffect(() => {
    if (isOpen && (group === 'succeeded' || group === 'failed' || group === 'cancelled'))
      void queries.invalidateQueries({ queryKey: ['job', id] });
  }, [isOpen, group, id]);
  return { job, row: job === undefined ? undefined : ((isOpen ? live : undefined) ?? toRow(job, now)), error, refetch };
}

/** Returns the submission of a job. All components that call this function share one request. */
export function useSubmission(id: string, isNeeded = true) {
  const isSupported = useSupport('GET /v1/jobs/{id}/submission');
  return useQuery({
    queryKey: ['submission', id, 'view'],
    queryFn: () => getSubmission(id),
    enabled: isSupported && isNeeded,
    staleTime: Infinity,
  });
}

/** Time after which the leader has said why a new job waits (ms). An older job without a reason runs. */
const reasonDelayMs = 2_000;

/**
 * Creates the progress of a job from the response to a request. The page uses it while the stream contains no progress of the job: before
 * the first event, and after the end of the job.
 */
function toRow(job: JobView, now: number): JobRow {
  const { id, name, items, createdAt, wallMs, waiting } = job;
  const isNew = items.committed + items.failed === 0 && now - Date.parse(createdAt) < reasonDelayMs;
  const isRunning = waiting === undefined ? !isNew : Boolean(waiting.used);
  const open = isRunning ? 'running' : 'waiting';
  const state = job.state === 'succeeded' || job.state === 'failed' || job.state === 'cancelled' ? job.state : open;
  return {
    id,
    name,
    state,
    done: items.committed,
    failed: items.failed,
    slots: 0,
    summary: '',
    waiting,
    ...(items.final ? { items: items.total } : {}),
    wallMs,
    createdAt: Date.parse(createdAt),
  };
}
