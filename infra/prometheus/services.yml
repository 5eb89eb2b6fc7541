# Reads the metrics of infra/compose/services.yml. Its telemetry service also reports the executors.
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
    static_configs:
      - targets: ['telemetry:9464']
