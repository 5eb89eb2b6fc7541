# Do not edit: this is a copy of infra/prometheus/alerts.yml.
# Alert rules for the metrics of the nodes. The cluster also reports alerts itself: docs/reference/alerts.md.
# The tests are in alert-cases.yml. Several nodes can report a metric of the whole cluster, so the rules take its `max`.
groups:
  - name: das-cluster
    rules:
      # Without these two rules, the others would stay quiet when their metrics are missing.
      - alert: DasTelemetryMissing
        expr: absent(das_alerts_active)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No telemetry service returns metrics, so other alerts cannot fire
          description: The cluster or its telemetry service is down, or Prometheus cannot reach it. Run `das status`.
      - alert: DasJobMetricsMissing
        expr: absent(das_store_up == 1)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The metrics of jobs are missing, so failed jobs cause no alert
          description: They need a telemetry service, the message bus, a results-store and Postgres. Run `das status`.
      - alert: DasAlertActive
        expr: max by (code) (das_alerts_active) > 0
        labels: { severity: warning }
        annotations:
          summary: The cluster reports {{ $labels.code }}
          description: '`das status` shows the details, and docs/reference/alerts.md says what to do.'
      # `increase` would miss a failure that begins a series, or that happens while Prometheus is down. A time stamp does not.
      # Without `last_over_time`, each restart of the cluster would resolve the alert, and then fire it again.
      - alert: DasJobFailed
        expr: time() - max by (owner, name) (last_over_time(das_jobs_last_end_timestamp_seconds{state="failed"}[1h])) < 12 * 3600
        labels: { severity: warning }
        annotations:
          summary: The job {{ $labels.name }} of {{ $labels.owner }} has failed in the last 12 hours
          description: '`das jobs --all` lists the jobs, and `das job ID` shows the reason.'
      - alert: DasItemsFailed
        expr: time() - max by (owner, name) (last_over_time(das_jobs_items_last_failure_timestamp_seconds[1h])) < 12 * 3600
        labels: { severity: warning }
        annotations:
          summary: Items of the job {{ $labels.name }} of {{ $labels.owner }} have failed in the last 12 hours
          description: A job can succeed although items have failed. See the column FAILED of `das jobs --all`.
      - alert: DasJobWaits
        expr: max by (owner, name) (das_jobs_longest_wait_seconds) > 30 * 60
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: The job {{ $labels.name }} of {{ $labels.owner }} has waited for more than 30 minutes
          description: All slots are busy, or no node may run the job. `das job ID` shows the reason.
      - alert: DasPoolCallsFail
        expr: >-
          max by (owner, name) (increase(das_pools_exceptions_total[10m]))
          + max by (owner, name) (increase(das_pools_calls_total{outcome="failed"}[10m]))
          > 5 + 0.1 * sum by (owner, name) (max by (owner, name, outcome) (increase(das_pools_calls_total[10m])))
        labels: { severity: warning }
        annotations:
          summary: More than a tenth of the calls of the pool {{ $labels.name }} of {{ $labels.owner }} fail
          description: The function throws exceptions, or its workers die. The application receives the errors.
      - alert: DasGroupLags
        expr: max by (owner, group) (das_groups_delay_seconds) > 15 * 60
        labels: { severity: warning }
        annotations:
          summary: The consumer group {{ $labels.group }} of {{ $labels.owner }} is more than 15 minutes behind
          description: Its application is down, or its handler fails or is too slow. Delete the group if it is no longer used.
      - alert: DasBackupOld
        expr: max(das_backup_age_seconds) > 36 * 3600
        labels: { severity: warning }
        annotations:
          summary: The last backup is older than 36 hours
          description: Check the job that runs `das cluster backup` every night.
      - alert: DasBackupMissing
        expr: max(das_store_up) == 1 unless on () das_backup_age_seconds
        for: 36h
        labels: { severity: warning }
        annotations:
          summary: The cluster has no backup
          description: Run `das cluster backup` every night.

  - name: das-nodes
    rules:
      - alert: DasNodeDown
        expr: up{job="das"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} does not return metrics'
          description: Its work continues on other nodes. Check the machine and its network, then start the node again.
      - alert: DasLeaderChangesOften
        expr: changes(das_election_term[15m]) > 4
        labels: { severity: warning }
        annotations:
          summary: The leader changed {{ $value }} times in 15 minutes
          description: The nodes or the database are probably overloaded. `das status` shows the reason.
      - alert: DasOutputWaits
        expr: das_executor_output_spooled_bytes > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.node }} cannot deliver finished output'
          description: Check whether Postgres runs and has free disk space. The output is safe on the disk of the node.
      - alert: DasAttemptsFail
        expr: >-
          sum by (node) (increase(das_jobs_attempts_finished_total{outcome="abandoned"}[10m])) > 10
          and on (node) sum by (node) (increase(das_jobs_attempts_finished_total{outcome="abandoned"}[10m]))
          > 0.5 * sum by (node) (increase(das_jobs_attempts_finished_total[10m]))
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.node }} returned most of its attempts without a result'
          description: The log of the node contains the reasons. `das node drain` stops new work on it.
      - alert: DasWorkWaits
        expr: das_executor_queued > 0 and das_executor_running < das_executor_slots
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Attempts wait on {{ $labels.node }} although slots are free
          description: The log of the node shows whether workers can be started.
      # Only a successful probe lowers the score, and a single node probes no other one.
      - alert: DasGossipUnhealthy
        expr: das_membership_health > 2 and on (node) sum by (node) (das_membership_members{state!="left"}) > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The gossip of {{ $labels.node }} is unhealthy
          description: The machine is overloaded, or its network loses packets. `das nodes --wide` shows the round-trip times.
      - alert: DasErrorsLogged
        expr: sum by (node, service) (increase(das_log_messages_total{level="error"}[10m])) > 5
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.service }} on {{ $labels.node }} logs errors'
          description: Read the log of the node.
