# Reads the metrics of the nodes in docker-compose.yml. docs/reference/metrics.md lists them.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: ['/etc/prometheus/alerts.yml']
# Add a service with this name to get notifications: docs/guides/cluster/alerts.md.
alerting:
  alertmanagers:
    - dns_sd_configs:
        - { names: [alertmanager], type: A, port: 9093 }
scrape_configs:
  - job_name: das
    metrics_path: /metrics/node
    static_configs:
      - targets: ['node-1:9464', 'node-2:9464', 'node-3:9464']
    dns_sd_configs:
      - { names: [worker], type: A, port: 9464 }
  # The name `nodes` leads to any running control node. So each figure of the cluster is one series, whichever node reports it.
  - job_name: das-cluster
    metrics_path: /metrics/cluster
    static_configs:
      - targets: ['nodes:9464']
