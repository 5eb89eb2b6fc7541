{{- $name := .Release.Name }}
{{- $labels := merge (include "das.labels" (list . "monitoring") | fromYaml) .Values.monitoring.labels | toJson }}
{{- if .Values.monitoring.prometheus }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}
  labels: {{ $labels }}
spec:
  selector: {{ include "das.selector" (list . "control" "worker") }}
  podMetricsEndpoints:
    - port: metrics
      path: /metrics/node
      # The alert rules expect this name.
      relabelings: [{targetLabel: job, replacement: das}]
---
# The service leads to any ready control node. So each figure of the cluster is one series, whichever pod reports it.
apiVersion: monitoring.coreos.com/v1alpha1
kind: ScrapeConfig
metadata:
  name: {{ $name }}
  labels: {{ $labels }}
spec:
  metricsPath: /metrics/cluster
  staticConfigs:
    - targets: ["{{ $name }}-metrics.{{ .Release.Namespace }}.svc:9464"]
      labels: {job: das-cluster}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  labels: {{ $labels }}
spec: {{ .Files.Get "files/alerts.yml" | fromYaml | toJson }}
{{- end }}
{{- if .Values.monitoring.grafana }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-dashboard
  # The sidecar of Grafana's chart loads the ConfigMaps that have this label.
  labels: {{ merge (dict "grafana_dashboard" "1") (fromJson $labels) | toJson }}
data:
  das-node.json: {{ .Files.Get "files/dashboard.json" | toJson }}
{{- end }}
