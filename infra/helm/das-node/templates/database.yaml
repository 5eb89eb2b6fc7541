{{- define "das.database" -}}
instances: 3
bootstrap:
  initdb: {database: das, owner: das_node, secret: {name: {{ .Release.Name }}-database}}
postgresql:
  # A commit waits for one standby. The operator promotes only a standby that is known to have all commits.
  synchronous: {method: any, number: 1, dataDurability: required, failoverQuorum: true}
affinity: {podAntiAffinityType: required, topologyKey: kubernetes.io/hostname}
resources: {{ toJson .Values.database.resources }}
{{- with .Values.database.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
storage:
  size: {{ .Values.database.storage.size | quote }}
  {{- with .Values.database.storage.storageClass }}
  storageClass: {{ quote . }}
  {{- end }}
{{- end }}
{{- if not .Values.database.existingSecret }}
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata:
  name: {{ .Release.Name }}-db
  # The operator deletes the volumes with this object, so `helm uninstall` must keep it.
  annotations: {helm.sh/resource-policy: keep}
spec:
  {{- mergeOverwrite (include "das.database" . | fromYaml) .Values.database.spec | toYaml | nindent 2 }}
{{- end }}
