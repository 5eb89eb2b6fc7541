import type { Assignment, AttemptFinished, CommitReply, CommitRequest, JobSpec } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { AttemptReporter, mustRefuseByReport, toNodeAttempt } from './messages.js';
import { toAttemptReport } from './commit.js';

const assignment = { job: 'job-1', generation: 1, attempt: 1 } as Assignment;
const report = (request: object, reply: object) =>
  toAttemptReport({
    commit: { request: { failures: [], ...request } as unknown as CommitRequest, items: 1 },
    reply: { children: [], failed: [], ...reply } as unknown as CommitReply,
  });

describe('the messages of an executor', () => {
  it('report a fatal failure only if the store has recorded it', () => {
    const fatal = { code: 'INTERNAL', message: 'broken' };
    expect(report({ fatal }, { failed: [0], ended: true })).toMatchObject({ fatal, ended: true });
    expect(report({ fatal, sealed: { items: 1 } }, {})).not.toHaveProperty('fatal');
  });

  it('repeat the report of a known attempt, and limit its reason', () => {
    const published: AttemptFinished[] = [];
    const reporter = new AttemptReporter(parseNodeId('a'), (finished) => void published.push(finished));
    reporter.tell('known', assignment, { outcome: 'abandoned', reason: 'x'.repeat(300) });
    reporter.repeat('known');
    reporter.repeat('unknown');
    expect(published).toMatchObject(Array(2).fill({ reason: 'x'.repeat(200) }));
  });

  it('refuse only a command that runs once by a report', () => {
    const once = { command: { once: true } } as JobSpec;
    expect(mustRefuseByReport('draining', once)).toBe(true);
    expect(mustRefuseByReport('accepted', once)).toBe(false);
    expect(mustRefuseByReport('draining', {} as JobSpec)).toBe(false);
  });

  it('list an extra attempt as such, for a new leader', () => {
    const extra = { ...assignment, slots: 0, isExtra: true };
    expect(toNodeAttempt({ key: 'k', state: 'running', assignment: extra })).toMatchObject({ slots: 0, isExtra: true });
  });

  it.each(['queued', 'running', 'committing'] as const)('list an attempt that is %s', (state) => {
    expect(toNodeAttempt({ key: 'k', state, assignment, slot: 1 })).toMatchObject({ phase: state, items: 0, slot: 1 });
  });
});
