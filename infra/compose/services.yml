# A cluster in which each of the six services has its own container and its own image. See docs/guides/cluster/containers.md.
#   docker compose -f infra/compose/services.yml up --build --wait --scale results-store=2 --scale executor=3
#   docker compose -f infra/compose/services.yml run --rm das status
name: das-services

x-after-servers: &after-servers
  setup: { condition: service_completed_successfully, restart: true }
  bus: { condition: service_healthy }
  db: { condition: service_healthy }

x-service: &service
  command: node --env-file=/setup/nodes/node-1.env /usr/local/lib/node_modules/das-node/dist/node.js
  init: true
  restart: unless-stopped
  logging: { driver: json-file, options: { max-size: 10m, max-file: '3' } }
  read_only: true
  tmpfs: ['/tmp:size=1g,mode=1777']
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']
  mem_limit: ${DAS_NODE_MEMORY:-4g}
  pids_limit: 2048
  stop_grace_period: 330s
  volumes: ['authority:/setup/nodes', 'admin:/setup/admin:ro']
  # Compose stops the stores last, so they record that the others have left. Otherwise these would count as failed.
  depends_on: { <<: *after-servers, results-store: { condition: service_healthy } }

# These variables take precedence over the file that `setup` writes for node-1.
x-environment: &environment
  DAS_HEALTH_PORT: 8081
  DAS_TLS_NAMES: ${DAS_ADDRESS:-127.0.0.1},${DAS_TLS_NAMES:-localhost}
  DAS_INITIAL_CONFIG: sandbox=on ${DAS_INITIAL_CONFIG:-}
  DAS_JAEGER_URL:
  OTEL_TRACES_EXPORTER:
  OTEL_EXPORTER_OTLP_TRACES_ENDPOINT:
  OTEL_EXPORTER_ZIPKIN_ENDPOINT:

x-replica: &replica
  <<: *environment
  DAS_REST_URL: ''

# Each replica needs a name of its own, which consists of its service and the host name of its container.
x-replica-command: &replica-command
  - sh
  - -c
  - DAS_NODE=$$DAS_NODE_SERVICES-$$HOSTNAME exec node --env-file=/setup/nodes/node-1.env /usr/local/lib/node_modules/das-node/dist/node.js

services:
  # These four services together form the node with the name node-1.
  membership:
    <<: *service
    image: ${DAS_MEMBERSHIP_IMAGE:-das-node}
    environment: { <<: *environment, DAS_NODE_SERVICES: membership }
  election:
    <<: *service
    image: ${DAS_ELECTION_IMAGE:-das-node}
    environment: { <<: *environment, DAS_NODE_SERVICES: election }
  job-splitter:
    <<: *service
    image: ${DAS_JOB_SPLITTER_IMAGE:-das-node}
    environment: { <<: *environment, DAS_NODE_SERVICES: job-splitter }
    networks: { default: { aliases: [node-1] } }
    ports: ['${DAS_ADDRESS:-127.0.0.1}:8081:8080']
  telemetry:
    <<: *service
    image: ${DAS_TELEMETRY_IMAGE:-das-node}
    environment:
      <<: *environment
      DAS_NODE_SERVICES: telemetry
      DAS_METRICS_PORT: 9464
      DAS_METRICS_BIND: 0.0.0.0
      # The replicas have no telemetry service of their own.
      DAS_METRICS_NODES: all

  # These two services can have several replicas.
  results-store:
    <<: *service
    image: ${DAS_RESULTS_STORE_IMAGE:-das-node}
    command: *replica-command
    environment: { <<: *replica, DAS_NODE_SERVICES: results-store }
    depends_on: *after-servers
  executor:
    <<: *service
    image: ${DAS_EXECUTOR_IMAGE:-das-node}
    command: *replica-command
    environment:
      <<: *replica
      DAS_NODE_SERVICES: executor
      DAS_SLOTS: ${DAS_SLOTS:-2}
      DAS_PIP_SOURCE: ${DAS_PIP_SOURCE-https://pypi.org/simple}
    # Only the executor creates sandboxes: docs/reference/security.md, "Containers".
    security_opt: ['no-new-privileges:true', 'seccomp=../das-seccomp.json', 'systempaths=unconfined']

  setup:
    extends: { file: ../../docker-compose.yml, service: setup }
  bus:
    extends: { file: ../../docker-compose.yml, service: bus }
  db:
    extends: { file: ../../docker-compose.yml, service: db }
  jaeger:
    extends: { file: ../../docker-compose.yml, service: jaeger }
  prometheus:
    extends: { file: ../../docker-compose.yml, service: prometheus }
    command: --config.file=/etc/prometheus/services.yml --storage.tsdb.path=/prometheus
  grafana:
    extends: { file: ../../docker-compose.yml, service: grafana }
  das:
    extends: { file: ../../docker-compose.yml, service: das }
    environment: { DAS_URL: 'https://${DAS_ADDRESS:-127.0.0.1}:8081' }
  backup:
    extends: { file: ../../docker-compose.yml, service: backup }
  restore:
    extends: { file: ../../docker-compose.yml, service: restore }

volumes:
  admin:
  authority:
  credentials:
  bus:
  db-setup:
  db:
  prometheus:
  grafana:
