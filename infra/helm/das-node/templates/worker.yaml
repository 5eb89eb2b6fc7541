{{- $name := .Release.Name }}
{{- $labels := include "das.labels" (list . "worker") }}
{{- $resources := deepCopy .Values.worker.resources }}
{{- with .Values.worker.remoteExecution.device }}
{{- $resources = merge $resources (dict "limits" (dict . 1)) }}
{{- end }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-worker
  labels: {{ $labels }}
spec:
  {{- if not .Values.autoscaling.enabled }}
  replicas: {{ .Values.worker.replicas }}
  {{- end }}
  selector: {matchLabels: {{ $labels }}}
  template:
    metadata:
      labels: {{ $labels }}
    spec:
      {{- include "das.pod" (list . "worker" .Values.worker) | nindent 6 }}
      terminationGracePeriodSeconds: 330
      containers:
        - name: node
          image: {{ with .Values.worker.image }}{{ quote . }}{{ else }}{{ include "das.image" . }}{{ end }}
          command: [das, join, "https://{{ $name }}:8080", --invitation-file, /setup/worker/invitation, --bind, 0.0.0.0]
          envFrom: {{ toJson .Values.worker.envFrom }}
          env:
            {{- include "das.nodeEnv" .Values.worker | nindent 12 }}
            # A node with the label `temporary` leaves `das nodes` when it stops.
            - name: DAS_LABELS
              value: "temporary=kubernetes{{ range $key, $value := .Values.worker.labels }},{{ $key }}={{ $value }}{{ end }}"
            - {name: DAS_HEALTH_PORT, value: "8081"}
            - {name: DAS_PRINT_LOG, value: "on"}
            {{- range .Values.worker.env }}
            - {{ toJson . }}
            {{- end }}
          ports:
            - {name: health, containerPort: 8081}
            - {name: metrics, containerPort: 9464}
          {{- include "das.probes" (list "health" "HTTP") | nindent 10 }}
          {{- include "das.restricted" .Values.worker | nindent 10 }}
          resources: {{ toJson $resources }}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
            - {name: invitation, mountPath: /setup/worker, readOnly: true}
            {{- range .Values.worker.volumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - {name: data, emptyDir: {}}
        - {name: tmp, emptyDir: {}}
        # The pod waits until the Secret has this key.
        - name: invitation
          secret: {secretName: {{ $name }}-invitation, defaultMode: 288, items: [{key: invitation, path: invitation}]}
        {{- range .Values.worker.volumes }}
        - {{ toJson . }}
        {{- end }}
{{- if .Values.autoscaling.enabled }}
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: {{ $name }}-worker
  labels: {{ $labels }}
spec:
  scaleTargetRef: {name: {{ $name }}-worker}
  minReplicaCount: {{ .Values.autoscaling.minReplicas }}
  maxReplicaCount: {{ .Values.autoscaling.maxReplicas }}
  pollingInterval: 10
  cooldownPeriod: {{ .Values.autoscaling.cooldownSeconds }}
  {{- with .Values.autoscaling.behavior }}
  advanced:
    horizontalPodAutoscalerConfig:
      behavior: {{ toJson . }}
  {{- end }}
  triggers:
    - type: metrics-api
      metricType: AverageValue
      metadata:
        url: http://{{ $name }}-metrics.{{ .Release.Namespace }}.svc:9464/metrics/node
        format: prometheus
        valueLocation: das_jobs_slots_wanted
        targetValue: {{ .Values.worker.slots | quote }}
{{- end }}
