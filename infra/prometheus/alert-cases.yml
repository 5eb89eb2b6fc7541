# Run with `promtool test rules infra/prometheus/alert-cases.yml`. The time begins at 0.
# The tests query the series ALERTS, so that they need not repeat the texts of the rules.
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - name: a healthy cluster causes no alert
    interval: 1m
    input_series:
      - { series: 'up{job="das", instance="a"}', values: 1x60 }
      - { series: 'das_alerts_active{node="a", code="DISK_FULL"}', values: 0x60 }
      - { series: das_store_up, values: 1x60 }
      - { series: das_backup_age_seconds, values: 86400+60x60 }
      - { series: 'das_jobs_last_end_timestamp_seconds{owner="ann", name="n", state="succeeded"}', values: 0+60x60 }
      - { series: 'das_jobs_longest_wait_seconds{owner="ann", name="n"}', values: 600x60 }
      - { series: 'das_groups_delay_seconds{owner="ann", group="mail"}', values: 5x60 }
      - { series: 'das_pools_calls_total{owner="ann", name="p", outcome="completed"}', values: 0+100x60 }
      - { series: 'das_pools_calls_total{owner="ann", name="p", outcome="failed"}', values: 0+1x60 }
      - { series: 'das_pools_exceptions_total{owner="ann", name="p"}', values: 0+5x60 }
    promql_expr_test:
      - { expr: 'count_over_time(ALERTS[1h])', eval_time: 1h, exp_samples: [] }

  - name: the first failure of a job fires once for all nodes, and for 12 hours
    interval: 1m
    input_series:
      - series: 'das_jobs_last_end_timestamp_seconds{instance="a", owner="ann", name="nightly", state="failed"}'
        values: _x10 590x800
      - series: 'das_jobs_last_end_timestamp_seconds{instance="b", owner="ann", name="nightly", state="failed"}'
        values: _x10 590x800
    promql_expr_test:
      - expr: &failed count by (owner, name) (ALERTS{alertname="DasJobFailed", alertstate="firing"})
        eval_time: 9m
        exp_samples: []
      - { expr: *failed, eval_time: 10m, exp_samples: &nightly [{ labels: '{owner="ann", name="nightly"}', value: 1 }] }
      - { expr: *failed, eval_time: 12h, exp_samples: *nightly }
      - { expr: *failed, eval_time: 12h10m, exp_samples: [] }

  - name: a failure during a restart fires at the first scrape, and the failure of the day before does not
    interval: 1m
    input_series:
      - series: 'das_jobs_last_end_timestamp_seconds{instance="a", owner="ann", name="nightly", state="failed"}'
        values: -86400x9 stale
      - series: 'das_jobs_last_end_timestamp_seconds{instance="b", owner="ann", name="nightly", state="failed"}'
        values: _x60 900
    promql_expr_test:
      - { expr: *failed, eval_time: 9m, exp_samples: [] }
      - { expr: *failed, eval_time: 60m, exp_samples: *nightly }

  - name: a failed job keeps firing while the cluster is down
    interval: 1m
    input_series:
      - series: 'das_jobs_last_end_timestamp_seconds{instance="a", owner="ann", name="nightly", state="failed"}'
        values: 0x9 stale
    promql_expr_test:
      - { expr: *failed, eval_time: 30m, exp_samples: *nightly }

  - name: missing metrics fire
    interval: 1m
    input_series:
      - { series: 'up{job="das", instance="a"}', values: 1x19 0x10 }
      - { series: 'das_alerts_active{node="a", code="DISK_FULL"}', values: 0x19 stale }
      - { series: das_store_up, values: 1x9 0x9 stale }
    promql_expr_test:
      - { expr: &firing 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 9m, exp_samples: [] }
      - { expr: *firing, eval_time: 11m, exp_samples: [{ labels: '{alertname="DasJobMetricsMissing"}', value: 1 }] }
      - expr: *firing
        eval_time: 21m
        exp_samples:
          - { labels: '{alertname="DasJobMetricsMissing"}', value: 1 }
          - { labels: '{alertname="DasNodeDown"}', value: 1 }
          - { labels: '{alertname="DasTelemetryMissing"}', value: 1 }

  - name: an alert of the cluster fires once, with its code
    interval: 1m
    input_series:
      - { series: 'das_alerts_active{node="a", code="DISK_FULL"}', values: 1 }
      - { series: 'das_alerts_active{node="b", code="DISK_FULL"}', values: 1 }
    alert_rule_test:
      - alertname: DasAlertActive
        eval_time: 0m
        exp_alerts:
          - exp_labels: { severity: warning, code: DISK_FULL }
            exp_annotations:
              summary: The cluster reports DISK_FULL
              description: '`das status` shows the details, and docs/reference/alerts.md says what to do.'

  - name: problems of jobs, pools, groups and backups fire
    interval: 1m
    input_series:
      - { series: 'das_alerts_active{node="a", code="DISK_FULL"}', values: 0x10 }
      - { series: das_store_up, values: 1x10 }
      - { series: das_backup_age_seconds, values: 130000x10 }
      - { series: 'das_jobs_items_last_failure_timestamp_seconds{owner="ann", name="n"}', values: _x10 590 }
      - { series: 'das_jobs_longest_wait_seconds{owner="ann", name="n"}', values: 1500+60x10 }
      - { series: 'das_groups_delay_seconds{owner="ann", group="mail"}', values: 600+60x10 }
      - { series: 'das_pools_calls_total{owner="ann", name="p", outcome="completed"}', values: 0+100x10 }
      - { series: 'das_pools_calls_total{owner="ann", name="p", outcome="failed"}', values: 0+6x10 }
      - { series: 'das_pools_exceptions_total{owner="ann", name="p"}', values: 0+6x10 }
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="DasBackupOld"}', value: 1 }
          - { labels: '{alertname="DasGroupLags"}', value: 1 }
          - { labels: '{alertname="DasItemsFailed"}', value: 1 }
          - { labels: '{alertname="DasJobWaits"}', value: 1 }
          - { labels: '{alertname="DasPoolCallsFail"}', value: 1 }

  - name: a cluster without any backup fires after 36 hours
    interval: 4m
    input_series:
      - { series: 'das_alerts_active{node="a", code="DISK_FULL"}', values: 0x545 }
      - { series: das_store_up, values: 1x545 }
    promql_expr_test:
      - { expr: *firing, eval_time: 35h, exp_samples: [] }
      - { expr: *firing, eval_time: 36h, exp_samples: [{ labels: '{alertname="DasBackupMissing"}', value: 1 }] }

  - name: problems of a node fire
    interval: 1m
    input_series:
      - { series: 'das_alerts_active{node="a", code="DISK_FULL"}', values: 0x10 }
      - { series: das_store_up, values: 1x10 }
      - { series: 'das_election_term{node="a"}', values: 1+1x10 }
      - { series: 'das_executor_output_spooled_bytes{node="a"}', values: 100x10 }
      - { series: 'das_jobs_attempts_finished_total{node="a", outcome="abandoned"}', values: 0+5x10 }
      - { series: 'das_executor_queued{node="a"}', values: 1x10 }
      - { series: 'das_executor_running{node="a"}', values: 0x10 }
      - { series: 'das_executor_slots{node="a"}', values: 2x10 }
      - { series: 'das_membership_health{node="a"}', values: 3x10 }
      - { series: 'das_membership_members{node="a", state="alive"}', values: 2x10 }
      - { series: 'das_membership_health{node="single"}', values: 3x10 }
      - { series: 'das_membership_members{node="single", state="alive"}', values: 1x10 }
      - { series: 'das_log_messages_total{node="a", service="executor", level="error"}', values: 0+1x10 }
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="DasAttemptsFail"}', value: 1 }
          - { labels: '{alertname="DasErrorsLogged"}', value: 1 }
          - { labels: '{alertname="DasGossipUnhealthy"}', value: 1 }
          - { labels: '{alertname="DasLeaderChangesOften"}', value: 1 }
          - { labels: '{alertname="DasOutputWaits"}', value: 1 }
          - { labels: '{alertname="DasWorkWaits"}', value: 1 }
