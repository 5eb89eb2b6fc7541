# Three nodes with NATS, Postgres and Jaeger. Nothing has a default secret; set both before `docker compose up --build`:
#   export DAS_TOKEN=$(openssl rand -hex 32) DAS_POSTGRES_PASSWORD=$(openssl rand -hex 32)
#   das --url http://127.0.0.1:8081,http://127.0.0.1:8082,http://127.0.0.1:8083 nodes
# Traces: http://127.0.0.1:16686
# With `docker compose --profile monitoring up --build`, also Prometheus (http://127.0.0.1:9090) and Grafana (http://127.0.0.1:3000).
# With `DAS_MQTT_URL=mqtt://mqtt:1883 DAS_NATS_URL= docker compose --profile mqtt up --build`, the nodes use mosquitto instead of NATS.

x-node: &node
  image: das-node
  build:
    context: .
    dockerfile: infra/Dockerfile
  restart: unless-stopped
  init: true
  cap_drop: [ALL]
  # Rooms for scripts: docs/reference/security.md, "Containers".
  security_opt: ['no-new-privileges:true', 'seccomp=infra/das-seccomp.json']
  depends_on:
    bus: { condition: service_healthy }
    mqtt: { condition: service_healthy, required: false }
    db: { condition: service_healthy }

x-node-environment: &node-environment
  DAS_TOKEN: ${DAS_TOKEN:?set DAS_TOKEN, for example to the output of "openssl rand -hex 32"}
  DAS_NATS_TOKEN: ${DAS_TOKEN}
  DAS_NATS_URL: ${DAS_NATS_URL-nats://bus:4222}
  DAS_MQTT_URL: ${DAS_MQTT_URL-}
  DAS_DATABASE_URL: postgres://das:${DAS_POSTGRES_PASSWORD:?set DAS_POSTGRES_PASSWORD, for example to the output of "openssl rand -hex 32"}@db:5432/das
  OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: http://jaeger:4318/v1/traces
  DAS_JAEGER_URL: http://127.0.0.1:16686
  DAS_METRICS_PORT: 9464
  DAS_METRICS_BIND: 0.0.0.0

services:
  node-1:
    <<: *node
    environment: { <<: *node-environment, DAS_NODE: node-1, DAS_REST_URL: 'http://node-1:8080' }
    ports: ['127.0.0.1:8081:8080']
    volumes: ['node-1:/data']
  node-2:
    <<: *node
    environment: { <<: *node-environment, DAS_NODE: node-2, DAS_REST_URL: 'http://node-2:8080' }
    ports: ['127.0.0.1:8082:8080']
    volumes: ['node-2:/data']
  node-3:
    <<: *node
    environment: { <<: *node-environment, DAS_NODE: node-3, DAS_REST_URL: 'http://node-3:8080' }
    ports: ['127.0.0.1:8083:8080']
    volumes: ['node-3:/data']

  bus:
    image: nats:2-alpine
    command: ['-c', '/etc/nats/das.conf', '-m', '8222']
    environment:
      # NATS parses the value as configuration: without the inner quotes a token like 16e4bde1… is read as a number.
      DAS_TOKEN: "'${DAS_TOKEN}'"
    volumes:
      - ./infra/nats.conf:/etc/nats/das.conf:ro
    restart: unless-stopped
    healthcheck:
      test: ['CMD', 'wget', '-q', '-O', '/dev/null', 'http://127.0.0.1:8222/healthz']
      interval: 2s
      timeout: 2s
      retries: 15

  mqtt:
    image: eclipse-mosquitto:2.0
    profiles: [mqtt]
    user: mosquitto
    environment: { DAS_TOKEN: '${DAS_TOKEN}' }
    entrypoint: ['sh', '-c']
    command:
      - rm -f /tmp/passwords && mosquitto_passwd -b -c /tmp/passwords das "$$DAS_TOKEN" && exec mosquitto -c /etc/das.conf
    volumes: ['./infra/mosquitto.conf:/etc/das.conf:ro']
    restart: unless-stopped
    healthcheck:
      test: ['CMD-SHELL', 'mosquitto_pub -u das -P "$$DAS_TOKEN" -t health -n']
      interval: 2s
      timeout: 2s
      retries: 15

  db:
    image: postgres:17
    environment:
      POSTGRES_USER: das
      POSTGRES_DB: das
      POSTGRES_PASSWORD: ${DAS_POSTGRES_PASSWORD}
    volumes: ['db:/var/lib/postgresql/data']
    restart: unless-stopped
    healthcheck:
      test: ['CMD-SHELL', 'pg_isready -U das -d das']
      interval: 2s
      timeout: 2s
      retries: 30

  jaeger:
    image: jaegertracing/all-in-one:1.62.0
    environment:
      COLLECTOR_OTLP_ENABLED: 'true'
    ports: ['127.0.0.1:16686:16686']
    restart: unless-stopped

  prometheus:
    image: prom/prometheus:v3.5.0
    profiles: [monitoring]
    volumes: ['./infra/prometheus:/etc/prometheus:ro']
    ports: ['127.0.0.1:9090:9090']
    restart: unless-stopped

  grafana:
    image: grafana/grafana:12.1.0
    profiles: [monitoring]
    environment: { GF_AUTH_ANONYMOUS_ENABLED: 'true' }
    volumes:
      - ./infra/grafana/provisioning:/etc/grafana/provisioning:ro
      - ./infra/grafana/dashboards:/var/lib/grafana/dashboards:ro
    ports: ['127.0.0.1:3000:3000']
    restart: unless-stopped

volumes:
  node-1:
  node-2:
  node-3:
  db:
