import { parseJobId, parseNodeId } from '@das/kernel';
import { Scenario, createJobRecord } from '../../testing/assigner.scenario.js';
import type { Plan } from './plan.js';
import type { MetricEvent } from './metric-events.js';

type Act = (scenario: Scenario, attempt: Plan['attempts'][number]) => unknown;
const job = parseJobId('a');
const node = parseNodeId('node-1');

it.each<[string, Act, MetricEvent[]]>([
  ['a commit', (scenario, attempt) => scenario.finish(attempt), []],
  [
    'a return',
    (scenario, attempt) => scenario.finish(attempt, { outcome: 'abandoned' }),
    [{ kind: 'attemptEnded', cause: 'returned' }],
  ],
  [
    'a lost node',
    (scenario) => scenario.do({ kind: 'nodeLost', node, reason: 'it left' }),
    [{ kind: 'attemptEnded', cause: 'nodeLost' }],
  ],
  [
    'an attempt that two heartbeats lack',
    (scenario) => [1, 2].map(() => scenario.wait(2_000).sendHeartbeat(node, 1, [])),
    [{ kind: 'attemptEnded', cause: 'attemptLost' }],
  ],
  [
    'a stale job, once for each read',
    (scenario) => [scenario.do({ kind: 'jobsStale', jobs: [job, job] }), scenario.load(createJobRecord(job, 100))],
    [{ kind: 'jobRead', cause: 'staleJob' }],
  ],
  [
    'no read of a job that has ended',
    (scenario, attempt) => [
      scenario.finish(attempt, { outcome: 'jobEnded' }),
      scenario.load(createJobRecord(job, 100, { finishedAt: 1 })),
    ],
    [],
  ],
  [
    'a refused part',
    (scenario, { part }) => scenario.do({ kind: 'partRefused', job, part }),
    [{ kind: 'rangeRead', cause: 'refusedEntry' }],
  ],
  [
    'a job that is new to a leader that knows all others',
    (scenario) => [scenario.do({ kind: 'allLoaded' }), scenario.load(createJobRecord('b', 1))],
    [{ kind: 'jobRead', cause: 'newJob' }],
  ],
])('counts %s', (_, act, incidents) => {
  const scenario = Scenario.withNode(1);
  const { attempts } = scenario.load(createJobRecord(job, 100));
  act(scenario, attempts[0]!);
  expect(scenario.state.incidents).toEqual([{ kind: 'jobRead', cause: 'newState' }, ...incidents]);
});
