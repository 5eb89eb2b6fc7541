import { AttemptLister, type NodeAttempt } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { Scenario, createHeartbeat, createJobRecord, openPart } from '../../testing/assigner.scenario.js';
import type { Plan } from './plan.js';

const node = parseNodeId('node-1');

/** Starts two attempts on a node whose heartbeats list only changes. */
function start() {
  const scenario = new Scenario();
  const lister = new AttemptLister(0);
  const report = (all: NodeAttempt[]): Plan =>
    scenario.wait(1_000).do({ kind: 'heartbeat', heartbeat: { ...createHeartbeat(node, 2, []), ...lister.list(all) } });
  report([]);
  scenario.load(createJobRecord('a', 2));
  return { lister, report, attempts: scenario.listAttempts(node) };
}
const summarize = ({ sends, ended }: Plan): string => (ended.length > 0 ? 'ended' : sends.length > 0 ? 'sent' : '-');

describe('heartbeats that list only changes', () => {
  it('keep unchanged attempts alive', () => {
    const { report, attempts } = start();
    expect(Array.from({ length: 6 }, () => summarize(report(attempts))).join('')).toBe('------');
  });

  it('reveal a lost assignment as soon as complete lists do', () => {
    const { report, attempts } = start();
    const steps = Array.from({ length: 4 }, () => summarize(report(attempts.slice(1))));
    expect(steps).toEqual(['-', 'sent', '-', 'ended']);
  });

  it('reveal that an attempt has ended without a message', () => {
    const { report, attempts } = start();
    report(attempts);
    expect(summarize(report(attempts.slice(1)))).toBe('sent');
  });

  it('are not compared after a missed heartbeat, until the list is complete', () => {
    const { lister, report, attempts } = start();
    lister.list(attempts.slice(1));
    const plans = Array.from({ length: 3 }, () => report(attempts.slice(1)));
    expect(plans.map(summarize)).toEqual(['-', '-', 'sent']);
    expect(plans[2]?.sends[0]?.assignments).toMatchObject([{ part: attempts[0]?.part }]);
  });
});

describe('the part of a lost node', () => {
  it('starts before the parts that have never run', () => {
    const scenario = Scenario.withNode(1);
    const parts = [0, 1, 2].map((from) => openPart('map', from, from + 1));
    const [lost] = scenario.load(createJobRecord('a', 3, { cut: 3 }), {}, parts).attempts;
    scenario.do({ kind: 'nodeLost', node, reason: 'dead' });
    expect(scenario.sendHeartbeat('node-2', 1).attempts).toMatchObject([{ part: lost?.part, attempt: 2 }]);
  });
});
