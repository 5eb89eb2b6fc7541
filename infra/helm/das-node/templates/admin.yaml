{{- $name := .Release.Name }}
{{- $labels := include "das.labels" (list . "admin") }}
# Renews the invitation of the workers. `kubectl exec` runs `das` in this pod as the user admin.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-admin
  labels: {{ $labels }}
spec:
  selector: {matchLabels: {{ $labels }}}
  template:
    metadata:
      labels: {{ $labels }}
    spec:
      {{- include "das.pod" (list . "admin" .Values.control) | nindent 6 }}
      serviceAccountName: {{ $name }}-admin
      containers:
        - name: das
          image: {{ include "das.image" . }}
          command:
            - node
            - /setup/program/invite.mjs
            - https://kubernetes.default.svc/api/v1/namespaces/{{ .Release.Namespace }}/secrets/{{ $name }}-invitation
          workingDir: /tmp
          env:
            - {name: DAS_HOME, value: /tmp/home}
            - {name: DAS_URL, value: "https://{{ $name }}:8080"}
            - {name: DAS_TOKEN_FILE, value: /setup/admin/token}
            - {name: DAS_CA_FILE, value: /setup/admin/ca.crt}
            - {name: NODE_EXTRA_CA_CERTS, value: /setup/kubernetes/ca.crt}
          {{- include "das.restricted" .Values.control | nindent 10 }}
          resources:
            requests: {cpu: 10m, memory: 64Mi}
            limits: {memory: 512Mi}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            - {name: program, mountPath: /setup/program, readOnly: true}
            - {name: admin, mountPath: /setup/admin, readOnly: true}
            - {name: kubernetes, mountPath: /setup/kubernetes, readOnly: true}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: program, configMap: {name: {{ $name }}-admin}}
        - {name: admin, secret: {secretName: {{ $name }}-admin, defaultMode: 288}}
        - name: kubernetes
          projected:
            defaultMode: 288
            sources:
              - serviceAccountToken: {path: token}
              - configMap: {name: kube-root-ca.crt}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-admin
data:
  invite.mjs: {{ .Files.Get "files/invite.mjs" | toJson }}
---
# The chart sets no data, so an upgrade keeps the invitation.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-invitation
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-admin
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-admin
rules:
  - {apiGroups: [""], resources: [secrets], resourceNames: [{{ $name }}-invitation], verbs: [patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-admin
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-admin}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}-admin, namespace: {{ .Release.Namespace | quote }}}
