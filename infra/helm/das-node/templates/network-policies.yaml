{{- if .Values.networkPolicy.enabled }}
{{- $name := .Release.Name }}
{{- $nodes := include "das.selector" (list . "control" "worker") }}
{{- $control := include "das.selector" (list . "control") }}
{{- $bus := include "das.selector" (list . "bus") }}
{{- $readers := printf "{matchExpressions: [{key: kubernetes.io/metadata.name, operator: In, values: %s}]}" (toJson .Values.networkPolicy.metricsNamespaces) }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}-nodes
spec:
  podSelector: {{ $nodes }}
  policyTypes: [Ingress, Egress]
  ingress:
    # Gossip, and the transfer of files.
    - from: [{podSelector: {{ $nodes }}}]
      ports: [{port: 7946}, {port: 7946, protocol: UDP}, {port: 7947}]
    - from: [{namespaceSelector: {{ $readers }}}]
      ports: [{port: 9464}]
  egress:
    # A script with network access must not get the credentials of the machine from the metadata service of a cloud.
    - to:
        - namespaceSelector: {}
        - ipBlock: {cidr: 0.0.0.0/0, except: [169.254.169.254/32]}
    # Some clouds serve DNS at that address.
    - ports: [{port: 53}, {port: 53, protocol: UDP}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}-api
spec:
  podSelector: {{ $control }}
  ingress:
    - from: [{podSelector: {{ include "das.selector" (list . "control" "worker" "admin") }}}]
      ports: [{port: 8080}]
    - from: {{ toJson .Values.networkPolicy.apiFrom }}
      ports: [{port: 8080}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}-bus
spec:
  podSelector: {{ $bus }}
  ingress:
    - from: [{podSelector: {{ $nodes }}}]
      ports: [{port: 4222}]
    - from: [{podSelector: {{ $bus }}}]
      ports: [{port: 6222}]
{{- if not .Values.database.existingSecret }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}-db
spec:
  podSelector: {matchLabels: {cnpg.io/cluster: {{ $name }}-db}}
  ingress:
    - from: [{podSelector: {{ $control }}}]
      ports: [{port: 5432}]
    # The instances, and their operator in any namespace.
    - from:
        - podSelector: {matchLabels: {cnpg.io/cluster: {{ $name }}-db}}
        - namespaceSelector: {}
          podSelector: {matchLabels: {app.kubernetes.io/name: cloudnative-pg}}
      ports: [{port: 5432}, {port: 8000}]
    - from: [{namespaceSelector: {{ $readers }}}]
      ports: [{port: 9187}]
{{- end }}
{{- end }}
