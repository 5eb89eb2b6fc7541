# Alert rules for the metrics of the nodes. The cluster also reports alerts itself: docs/reference/alerts.md.
groups:
  - name: das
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
      - alert: DasGossipUnhealthy
        expr: das_membership_health > 2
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
