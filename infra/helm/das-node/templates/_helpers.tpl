{{/* The labels that select the pods of a component. Arguments: the root context and the component. */}}
{{- define "das.labels" -}}
{app.kubernetes.io/name: das-node, app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}, app.kubernetes.io/component: {{ last . }}}
{{- end }}

{{/* Selects the pods of several components. Arguments: the root context and the components. */}}
{{- define "das.selector" -}}
{matchLabels: {app.kubernetes.io/name: das-node, app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}}, matchExpressions: [{key: app.kubernetes.io/component, operator: In, values: {{ rest . | toJson }}}]}
{{- end }}

{{- define "das.image" -}}
{{ required "set `image` to the image of infra/Dockerfile, for example --set image=registry.example.com/das-node:VERSION" .Values.image | quote }}
{{- end }}

{{/* The fields that all pods share. Arguments: the root context, the component and its values. */}}
{{- define "das.pod" -}}
{{- $root := first . -}}
{{- $values := last . -}}
{{- $runsRemoteJobs := dig "remoteExecution" "device" "" $values -}}
automountServiceAccountToken: false
# The variables for a service named das would begin with DAS_, like settings.
enableServiceLinks: false
# The pause container then reaps the processes that scripts leave behind.
shareProcessNamespace: true
imagePullSecrets: {{ toJson $root.Values.imagePullSecrets }}
nodeSelector: {{ toJson $values.nodeSelector }}
tolerations: {{ toJson $values.tolerations }}
{{- with $values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- if $runsRemoteJobs }}
# Kubernetes unmasks /proc only in a pod with its own user namespace.
hostUsers: false
{{- end }}
securityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  {{- if $runsRemoteJobs }}
  seccompProfile: {type: Localhost, localhostProfile: {{ quote $values.remoteExecution.seccompProfile }}}
  # The default profile of AppArmor denies all mounts.
  appArmorProfile: {type: Unconfined}
  {{- else }}
  seccompProfile: {type: RuntimeDefault}
  {{- end }}
{{- end }}

{{/* Puts the pods of a component on different machines, as far as there are enough. */}}
{{- define "das.spread" -}}
affinity:
  podAntiAffinity:
    preferredDuringSchedulingIgnoredDuringExecution:
      - weight: 100
        podAffinityTerm:
          topologyKey: kubernetes.io/hostname
          labelSelector: {matchLabels: {{ include "das.labels" . }}}
{{- end }}

{{/* The kernel lets a sandbox mount its own /proc only if no part of the container's is masked. Argument: the values of the component. */}}
{{- define "das.restricted" -}}
securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}{{ if dig "remoteExecution" "device" "" . }}, procMount: Unmasked{{ end }}}
{{- end }}

{{/* The variables of control nodes and workers. Argument: the values of the component. */}}
{{- define "das.nodeEnv" -}}
- {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
- {name: DAS_GOSSIP_ADVERTISE, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
- {name: DAS_GOSSIP_PORT, value: "7946"}
# A home must belong to the user, and the volume itself belongs to root.
- {name: DAS_HOME, value: /data/home}
- {name: DAS_BIND, value: 0.0.0.0}
- {name: DAS_SLOTS, value: {{ .slots | quote }}}
# A node waits for its servers, and only the startup probe gives up.
- {name: DAS_CONNECT_TIMEOUT_MS, value: "0"}
- {name: DAS_METRICS_PORT, value: "9464"}
- {name: DAS_METRICS_BIND, value: 0.0.0.0}
{{- end }}

{{/* Liveness depends on neither NATS nor the database. Arguments: the name and the scheme of the port. */}}
{{- define "das.probes" -}}
{{- $port := printf "port: %s, scheme: %s" (first .) (last .) -}}
startupProbe: {httpGet: {path: /health/live, {{ $port }}}, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 43200}
livenessProbe: {httpGet: {path: /health/live, {{ $port }}}, periodSeconds: 10, timeoutSeconds: 10, failureThreshold: 6}
readinessProbe: {httpGet: {path: /health/ready, {{ $port }}}, periodSeconds: 5, timeoutSeconds: 5}
{{- end }}

{{- define "das.budget" -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ (first .).Release.Name }}-{{ last . }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {{ include "das.labels" . }}}
{{- end }}
