# See docs/guides/cluster/kubernetes.md.

# Required: the image of infra/Dockerfile, or one that is based on it. Example: registry.example.com/das-node:VERSION
image: ''
imagePullSecrets: []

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
    requests: { cpu: 100m, memory: 512Mi }
    limits: { memory: 2Gi }
  # Give control nodes, NATS and the database a higher priority than workers, which cannot start without them.
  priorityClassName: ''
  nodeSelector: {}
  tolerations: []
  # Further variables and Secrets, in the format of a container: docs/reference/settings.md.
  env: []
  envFrom: []

worker:
  # The image of the workers, if it differs from `image`. For example, only they need the packages that scripts import.
  image: ''
  # Has no effect with autoscaling.
  replicas: 2
  slots: 2
  # Labels of the nodes, for `das run --label`.
  labels: {}
  # These requests fit a small cluster. For steady work and for autoscaling, request one CPU for each slot, and all the memory.
  resources:
    requests: { cpu: 250m, memory: 1Gi }
    limits: { memory: 4Gi }
  # Lets workers run the jobs of your machine remotely, and sandbox jobs in bubblewrap. The pods then leave the Pod Security level
  # `restricted`: docs/guides/cluster/kubernetes.md, "Enable remote execution".
  remoteExecution:
    # The resource with which your device plugin provides /dev/fuse, such as example.com/fuse. If it is empty, workers run no remote parts.
    device: ''
    # The path of infra/das-seccomp.json on the machines, below the folder `seccomp` of the kubelet.
    seccompProfile: das-seccomp.json
  priorityClassName: ''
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
    requests: { cpu: 50m, memory: 128Mi }
    limits: { memory: 1Gi }
  priorityClassName: ''
  nodeSelector: {}
  tolerations: []

database:
  # A Secret whose key `url` names a database of your own. Its other keys are files in /setup/db. If it is empty, the chart creates a
  # cluster of CloudNativePG with three instances.
  existingSecret: ''
  storage: { size: 20Gi, storageClass: '' }
  resources:
    requests: { cpu: 100m, memory: 512Mi }
  priorityClassName: ''
  # Further fields for the `spec` of that cluster, such as imageName or plugins. They take precedence.
  spec: {}

monitoring:
  # Needs the Prometheus Operator. Lets Prometheus read the metrics, and gives it the alert rules.
  prometheus: false
  # Creates a ConfigMap with the dashboard.
  grafana: false
  # The labels by which your Prometheus selects these objects, such as {release: kube-prometheus-stack}.
  labels: {}

networkPolicy:
  enabled: true
  # Peers that may reach the API, besides the pods of this release. An empty list permits all; requests still need a token.
  apiFrom: []
  # Namespaces that may read metrics, which need no token.
  metricsNamespaces: [keda, monitoring]
