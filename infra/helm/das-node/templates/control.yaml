{{- $name := .Release.Name }}
{{- $domain := printf "%s.svc" .Release.Namespace }}
{{- $labels := include "das.labels" (list . "control") }}
{{- $names := concat (list $name (printf "%s.%s" $name .Release.Namespace) (printf "%s.%s" $name $domain)) .Values.control.tlsNames }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}-control
  labels: {{ $labels }}
spec:
  replicas: {{ .Values.control.replicas }}
  serviceName: {{ $name }}-control
  podManagementPolicy: Parallel
  selector: {matchLabels: {{ $labels }}}
  template:
    metadata:
      labels: {{ $labels }}
    spec:
      {{- include "das.pod" (list . "control" .Values.control) | nindent 6 }}
      {{- include "das.spread" (list . "control") | nindent 6 }}
      terminationGracePeriodSeconds: 330
      containers:
        - name: node
          image: {{ include "das.image" . }}
          command: [node, /usr/local/lib/node_modules/das-node/dist/node.js]
          envFrom: {{ toJson .Values.control.envFrom }}
          env:
            {{- include "das.nodeEnv" .Values.control | nindent 12 }}
            - {name: DAS_NODE, value: $(POD_NAME)}
            - {name: DAS_REST_PORT, value: "8080"}
            - {name: DAS_REST_URL, value: "https://$(POD_NAME).{{ $name }}-control.{{ $domain }}:8080"}
            - {name: DAS_TLS_NAMES, value: {{ join "," $names | quote }}}
            - {name: DAS_AUTOSCALED, value: {{ .Values.autoscaling.enabled | quote }}}
            # The pods have neither the files nor the programs of a user, so no workspace job could run.
            {{- $sandbox := ternary "" "sandbox=on" (regexMatch "(^|\\s)sandbox=" .Values.initialConfig) }}
            - {name: DAS_INITIAL_CONFIG, value: {{ printf "%s %s" $sandbox .Values.initialConfig | trim | quote }}}
            - {name: DAS_OBJECTS_PORT, value: "7947"}
            - name: DAS_NATS_URL
              value: {{ range $index := until 3 }}{{ if $index }},{{ end }}tls://{{ $name }}-bus-{{ $index }}.{{ $name }}-bus:4222{{ end }}
            - {name: DAS_AUTHORITY, value: /setup/nodes/authority.json}
            - {name: DAS_TOKEN_FILE, value: /setup/admin/token}
            - {name: DAS_DATABASE_URL_FILE, value: /setup/db/url}
            {{- range .Values.control.env }}
            - {{ toJson . }}
            {{- end }}
          ports:
            - {name: api, containerPort: 8080}
            - {name: metrics, containerPort: 9464}
          {{- include "das.probes" (list "api" "HTTPS") | nindent 10 }}
          {{- include "das.restricted" .Values.control | nindent 10 }}
          resources: {{ toJson .Values.control.resources }}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
            - {name: authority, mountPath: /setup/nodes, readOnly: true}
            - {name: admin, mountPath: /setup/admin, readOnly: true}
            - {name: database, mountPath: /setup/db, readOnly: true}
      volumes:
        - {name: data, emptyDir: {}}
        - {name: tmp, emptyDir: {}}
        - {name: authority, secret: {secretName: {{ $name }}-authority, defaultMode: 288}}
        - {name: admin, secret: {secretName: {{ $name }}-admin, defaultMode: 288}}
        - name: database
          projected:
            defaultMode: 288
            sources:
              {{- if .Values.database.existingSecret }}
              - secret: {name: {{ .Values.database.existingSecret | quote }}}
              {{- else }}
              - secret: {name: {{ $name }}-database, items: [{key: url, path: url}]}
              # This Secret of CloudNativePG also has the key of its CA.
              - secret: {name: {{ $name }}-db-ca, items: [{key: ca.crt, path: ca.crt}]}
              {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{ $labels }}
spec:
  type: {{ .Values.control.serviceType }}
  selector: {{ $labels }}
  ports: [{name: api, port: 8080}]
---
# Gives each control node its name.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-control
  labels: {{ $labels }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ $labels }}
  ports: [{name: api, port: 8080}]
---
# The metrics need no token, so they are not a port of the first service, which may be public.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-metrics
  labels: {{ $labels }}
spec:
  selector: {{ $labels }}
  ports: [{name: metrics, port: 9464}]
---
{{ include "das.budget" (list . "control") }}
