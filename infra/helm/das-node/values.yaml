# See docs/guides/cluster/kubernetes.md.

# Required: the image of infra/Dockerfile, or one that is based on it. Example: registry.example.com/das-node:0.1.0
image: ''
imagePullSecrets: []

# With RuntimeDefault, scripts run under Landlock. For bubblewrap, install infra/das-seccomp.json on the machines, and set
# { type: Localhost, localhostProfile: das-seccomp.json }.
seccompProfile: { type: RuntimeDefault }

# Policies for the first start, such as "job-retention=30d election=lease". Afterwards, use `das config set`.
# The chart adds sandbox=on, unless this text sets that policy.
initialConfig: ''

# Control nodes serve the API, elect the leader and hold the authority.
control:
  replicas: 3
  # With 0, scripts run only on workers, away from the secrets of the cluster.
  slots: 0
  # Further names for the certificate, such as the name of a load balancer.
  tlsNames: []
  serviceType: ClusterIP
  resources:
    requests: { cpu: 500m, memory: 512Mi }
    limits: { memory: 2Gi }
  nodeSelector: {}
  tolerations: []
  # Further variables and Secrets, in the format of a container: docs/reference/settings.md.
  env: []
  envFrom: []

worker:
  # Has no effect with autoscaling.
  replicas: 2
  slots: 2
  # Labels of the nodes, for `das run --label`.
  labels: {}
  resources:
    requests: { cpu: 2, memory: 4Gi }
    limits: { memory: 4Gi }
  nodeSelector: {}
  tolerations: []
  # As for control nodes. Workers do not need the keys of the storage.
  env: []
  envFrom: []
  volumes: []
  volumeMounts: []

# Needs KEDA. The number of workers follows the metric das_jobs_slots_wanted.
autoscaling:
  enabled: false
  minReplicas: 0
  maxReplicas: 20
  # Time without work after which the last worker stops.
  cooldownSeconds: 300
  # The field `behavior` of the HorizontalPodAutoscaler.
  behavior: {}

# Three NATS servers. Their volumes keep the list of removed nodes.
bus:
  image: nats:2.12-alpine
  storage: { size: 1Gi, storageClass: '' }
  resources:
    requests: { cpu: 100m, memory: 128Mi }
    limits: { memory: 1Gi }
  nodeSelector: {}
  tolerations: []

database:
  # A Secret whose key `url` names a database of your own. Its other keys are files in /setup/db. If it is empty, the chart creates a
  # cluster of CloudNativePG with three instances.
  existingSecret: ''
  storage: { size: 20Gi, storageClass: '' }
  resources:
    requests: { cpu: 500m, memory: 1Gi }
  # Further fields for the `spec` of that cluster, such as imageName or plugins. They take precedence.
  spec: {}

networkPolicy:
  enabled: true
  # Peers that may reach the API, besides the pods of this release. An empty list permits all; requests still need a token.
  apiFrom: []
  # Namespaces that may read metrics, which need no token.
  metricsNamespaces: [keda, monitoring]
