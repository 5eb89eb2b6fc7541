import type { JobRecord } from '@das/contracts';
import { parseJobId, parseNodeId } from '@das/kernel';
import { toJobChangedEvent, toJobEndedEvent, toNodeLostEvent } from './messages.js';

const job = parseJobId('job-1');

describe('the event of a message', () => {
  it('contains a new job, so that the leader need not read it', () => {
    const record = { items: 1 } as JobRecord;
    expect(toJobChangedEvent({ job, created: record, lines: '1\n' })).toEqual({
      kind: 'jobCreated',
      record,
      lines: '1\n',
    });
    expect(toJobChangedEvent({ job })).toEqual({ kind: 'jobChanged', job });
  });

  it('removes an ended job, but reloads a job with a new generation', () => {
    expect(toJobEndedEvent({ job, state: 'succeeded' })).toEqual({ kind: 'jobRemoved', job, succeeded: true });
    expect(toJobEndedEvent({ job, state: 'splitting', belowGeneration: 2 })).toEqual({
      kind: 'jobsStale',
      jobs: [job],
    });
  });

  it('lets heartbeats outweigh every report of a loss, except a current report that the node has left', () => {
    const node = parseNodeId('a');
    expect(toNodeLostEvent({ node, state: 'dead' })).toMatchObject({ isUnconfirmed: true });
    expect(toNodeLostEvent({ node, state: 'left' }, true)).toMatchObject({ isUnconfirmed: true });
    expect(toNodeLostEvent({ node, state: 'left' })).toMatchObject({ isUnconfirmed: false });
  });
});
