{{- $name := .Release.Name }}
{{- $labels := include "das.labels" (list . "bus") }}
{{- /* The monitoring port listens on loopback, so the kubelet cannot ask it itself. */}}
{{- $health := "exec: {command: [wget, -q, -O, /dev/null, \"http://127.0.0.1:8222/healthz\"]}, timeoutSeconds: 5" }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}-bus
  labels: {{ $labels }}
spec:
  # `das cluster setup --kubernetes` writes the configuration of exactly three servers.
  replicas: 3
  serviceName: {{ $name }}-bus
  podManagementPolicy: Parallel
  selector: {matchLabels: {{ $labels }}}
  template:
    metadata:
      labels: {{ $labels }}
    spec:
      {{- include "das.pod" (list . "bus" .Values.bus) | nindent 6 }}
      {{- include "das.spread" (list . "bus") | nindent 6 }}
      containers:
        - name: nats
          image: {{ .Values.bus.image | quote }}
          command: [nats-server, -c, /setup/bus/$(POD_NAME).conf]
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
          ports:
            - {name: clients, containerPort: 4222}
            - {name: routes, containerPort: 6222}
          livenessProbe: { {{- $health }}, periodSeconds: 10, failureThreshold: 6}
          readinessProbe: { {{- $health }}, periodSeconds: 5}
          {{- include "das.restricted" .Values.bus | nindent 10 }}
          resources: {{ toJson .Values.bus.resources }}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: setup, mountPath: /setup/bus, readOnly: true}
      volumes:
        - {name: setup, secret: {secretName: {{ $name }}-bus, defaultMode: 288}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ .Values.bus.storage.size | quote }}}}
        {{- with .Values.bus.storage.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-bus
  labels: {{ $labels }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ $labels }}
  ports: [{name: clients, port: 4222}, {name: routes, port: 6222}]
---
{{ include "das.budget" (list . "bus") }}
