import { alertCodes } from '@das/contracts';
import { parseNodeId, toEpochMs } from '@das/kernel';
import { toPrometheusText } from '../prometheus.js';
import { createHeartbeat } from '../testing/heartbeat.js';
import { listAlertSamples, listClusterSamples } from './cluster-samples.js';
import type { Sample } from './metrics.js';
import { TelemetryView } from './view.js';

const toLines = (samples: readonly Sample[]): string[] => toPrometheusText(samples).match(/^das_.*/gm) ?? [];
const idle = { running: 0, waiting: 0, longestWaitMs: 0, durationMs: 0, durations: [0, 0, 0, 0, 0, 0, 0, 0] };

it('has the figures of jobs and groups in seconds, with a cumulative histogram', () => {
  const counters = { failed: { total: 3, lastAt: 7_000 }, failedItems: { total: 60, lastAt: 6_500 } };
  const figures = { waiting: 2, longestWaitMs: 1_500, durationMs: 900, durations: [1, 2, 0, 0, 0, 0, 0, 0] };
  const jobs = [{ owner: 'ann', name: 'n', ...idle, ...figures, counters }];
  const groups = [{ owner: 'ann', group: 'mail', jobs: 4, ageMs: 2_000 }];
  const lines = toLines(listClusterSamples({ jobs, groups, backupAgeMs: 60_000 }));
  expect(lines).toEqual(
    expect.arrayContaining([
      'das_store_up 1',
      'das_backup_age_seconds 60',
      'das_jobs_ended_total{owner="ann",name="n",state="succeeded"} 0',
      'das_jobs_ended_total{owner="ann",name="n",state="failed"} 3',
      'das_jobs_last_end_timestamp_seconds{owner="ann",name="n",state="failed"} 7',
      'das_jobs_items_failed_total{owner="ann",name="n"} 60',
      'das_jobs_items_last_failure_timestamp_seconds{owner="ann",name="n"} 6.5',
      'das_jobs_waiting{owner="ann",name="n"} 2',
      'das_jobs_longest_wait_seconds{owner="ann",name="n"} 1.5',
      'das_jobs_duration_seconds_sum{owner="ann",name="n"} 0.9',
      'das_jobs_duration_seconds_bucket{owner="ann",name="n",le="1"} 3',
      'das_jobs_duration_seconds_bucket{owner="ann",name="n",le="+Inf"} 3',
      'das_groups_lag{owner="ann",group="mail"} 4',
      'das_groups_delay_seconds{owner="ann",group="mail"} 2',
    ]),
  );
  expect(lines.join()).not.toContain('das_pools');
});

it('has all outcomes of a pool from its first call on, and no backup age before a backup', () => {
  const jobs = [{ owner: 'ann', name: 'p', ...idle, counters: { completedCalls: { total: 5, lastAt: 1 } } }];
  expect(
    toLines(listClusterSamples({ jobs, groups: [] })).filter((line) => /pools|backup|duration/.test(line)),
  ).toEqual([
    'das_pools_calls_total{owner="ann",name="p",outcome="completed"} 5',
    'das_pools_calls_total{owner="ann",name="p",outcome="failed"} 0',
    'das_pools_calls_total{owner="ann",name="p",outcome="cancelled"} 0',
    'das_pools_exceptions_total{owner="ann",name="p"} 0',
  ]);
});

it('says that the store has not replied', () =>
  expect(toLines(listClusterSamples(undefined))).toEqual(['das_store_up 0']));

it('counts the active alerts of every code', () => {
  const alert = { id: 'x', code: 'DISK_FULL', text: '', since: 0 } as const;
  const lines = toLines(listAlertSamples(parseNodeId('a'), [alert, alert, { ...alert, until: 1 }]));
  expect(lines).toHaveLength(alertCodes.length);
  expect(lines.filter((line) => !line.endsWith(' 0'))).toEqual(['das_alerts_active{node="a",code="DISK_FULL"} 2']);
});

it('reports other nodes if asked to, and forgets a replica that has exited', () => {
  const view = new TelemetryView(parseNodeId('a'), true);
  const listNames = (now: number): string[] => {
    view.sample(now, toEpochMs(now), true);
    return view.listSamples(now).flatMap(({ metric, attributes }) => (attributes['node'] === 'b' ? metric.name : []));
  };
  view.recordHeartbeat(createHeartbeat('b'), 0, toEpochMs(0));
  for (const node of ['a', 'b'])
    view.countLogLine({ node: parseNodeId(node), service: 'executor', level: 'warn', message: 'm', at: 0 }, 0);
  expect(listNames(0)).toContain('das.executor.slots');
  expect(listNames(3_600_000)).toEqual(['das.log.messages']);
  expect(listNames(3_600_001)).toEqual([]);
  expect(toLines(view.listSamples(3_600_001)).join()).toContain('das_log_messages_total{node="a"');
});
