# Three control nodes, a worker, NATS and Postgres. The service `setup` creates all secrets. See docs/guides/cluster/containers.md.
#   docker compose up --build --wait
#   docker compose run --rm das nodes
# demo.env adds Jaeger, a stand-in for a DAS server, and a NestJS application that runs a job on its answers.

x-server: &server
  restart: unless-stopped
  logging: { driver: json-file, options: { max-size: 10m, max-file: '3' } }

x-restricted: &restricted
  read_only: true
  tmpfs: ['/tmp:size=1g,mode=1777']
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']

# The service `setup` builds the image.
x-das: &das
  <<: *restricted
  image: das-node
  pull_policy: never
  init: true

x-node: &node
  <<: [*das, *server]
  # These options let bubblewrap create sandboxes, each with its own /proc: docs/reference/security.md, "Containers".
  security_opt: ['no-new-privileges:true', 'seccomp=infra/das-seccomp.json', 'systempaths=unconfined']
  # A container cannot create control groups, so these limits apply to a node and its scripts together.
  mem_limit: ${DAS_NODE_MEMORY:-4g}
  pids_limit: 2048
  # A node waits up to 5 minutes for its running items with effects, and then needs up to 12 s to return its work.
  stop_grace_period: 330s

x-environment: &environment
  DAS_SLOTS: ${DAS_SLOTS:-2}
  DAS_METRICS_PORT: 9464
  DAS_METRICS_BIND: 0.0.0.0
  # The index for the requirements.txt of a job. With an empty value, the nodes refuse such jobs.
  DAS_PIP_SOURCE: ${DAS_PIP_SOURCE-https://pypi.org/simple}
  OTEL_TRACES_EXPORTER:
  OTEL_EXPORTER_OTLP_TRACES_ENDPOINT:
  OTEL_EXPORTER_ZIPKIN_ENDPOINT:

x-after-setup: &after-setup
  setup: { condition: service_completed_successfully, restart: true }

x-after-nodes: &after-nodes
  node-1: { condition: service_healthy }
  node-2: { condition: service_healthy }
  node-3: { condition: service_healthy }

x-control: &control
  <<: *node
  # These variables take precedence over the file that `setup` writes for each node.
  environment:
    <<: *environment
    # Each of the six services has its own process, and the node restarts one that exits.
    DAS_NODE_PROCESSES: ${DAS_NODE_PROCESSES:-split}
    DAS_TLS_NAMES: nodes,${DAS_ADDRESS:-127.0.0.1},${DAS_TLS_NAMES:-localhost}
    # The containers have neither the files nor the programs of a user, so no workspace job could run.
    DAS_INITIAL_CONFIG: sandbox=on ${DAS_INITIAL_CONFIG:-}
    DAS_JAEGER_URL:
    DAS_MQTT_URL:
    DAS_NATS_URL:
  networks: { default: { aliases: [nodes] } }
  depends_on:
    <<: *after-setup
    bus: { condition: service_healthy }
    db: { condition: service_healthy }
    mqtt: { condition: service_healthy, required: false }

x-client: &client
  DAS_URL: https://node-1:8080,https://node-2:8080,https://node-3:8080
  DAS_TOKEN_FILE: /setup/admin/token
  DAS_CA_FILE: /setup/admin/ca.crt

# The service `das-server` builds this image.
x-example: &example
  <<: [*restricted, *server]
  image: das-node-examples
  profiles: [demo]
  init: true
  mem_limit: 512m

x-example-health: &example-health { interval: 5s, timeout: 10s, start_period: 600s }

services:
  setup:
    <<: *restricted
    image: das-node
    build: { context: ., dockerfile: infra/Dockerfile, target: das }
    network_mode: none
    command: das cluster setup --out /setup --control node-1,node-2,node-3 --bus bus --database db
    volumes: ['admin:/setup/admin', 'authority:/setup/nodes', 'bus:/setup/bus', 'db-setup:/setup/db']
    healthcheck: { disable: true }

  node-1:
    <<: *control
    command: node --env-file=/setup/nodes/node-1.env /usr/local/lib/node_modules/das-node/dist/node.js
    ports: ['${DAS_ADDRESS:-127.0.0.1}:8081:8080']
    volumes: ['node-1:/data', 'authority:/setup/nodes', 'admin:/setup/admin:ro']
  node-2:
    <<: *control
    command: node --env-file=/setup/nodes/node-2.env /usr/local/lib/node_modules/das-node/dist/node.js
    ports: ['${DAS_ADDRESS:-127.0.0.1}:8082:8080']
    volumes: ['node-2:/data', 'authority:/setup/nodes', 'admin:/setup/admin:ro']
  node-3:
    <<: *control
    command: node --env-file=/setup/nodes/node-3.env /usr/local/lib/node_modules/das-node/dist/node.js
    ports: ['${DAS_ADDRESS:-127.0.0.1}:8083:8080']
    volumes: ['node-3:/data', 'authority:/setup/nodes', 'admin:/setup/admin:ro']

  # Each `docker compose up` writes a new invitation for workers, which is valid for one hour.
  invite:
    <<: *das
    environment: { <<: *client, DAS_MQTT_URL: null }
    command:
      - bash
      - -euo
      - pipefail
      - -c
      - |
        [ -z "$${DAS_MQTT_URL-}" ] || exit 0
        umask 077
        das node invite --role worker --uses any | grep -o 'das_[^ ]*' > /setup/worker/next
        mv /setup/worker/next /setup/worker/invitation
    volumes: ['admin:/setup/admin:ro', 'invitation:/setup/worker']
    depends_on: *after-nodes
    healthcheck: { disable: true }

  worker:
    <<: *node
    # A replaced container keeps the volume /data. It must also keep its name, or the old name would stay in the list of nodes.
    command:
      - sh
      - -ec
      - |
        [ -e /data/credentials ] || set -- --name "worker-$$HOSTNAME"
        exec das join https://nodes:8080 --invitation-file /setup/worker/invitation --bind 0.0.0.0 "$$@"
    environment: { <<: *environment, DAS_HEALTH_PORT: 8081, DAS_PRINT_LOG: 'on' }
    volumes: ['invitation:/setup/worker:ro']
    deploy: { replicas: '${DAS_WORKERS:-1}' }
    depends_on: { invite: { condition: service_completed_successfully } }

  # The command line, as the user admin.
  das:
    <<: *das
    profiles: [cli]
    entrypoint: [das]
    # It uses the published ports, so the addresses that it prints also work in a browser and for programs on the host.
    network_mode: host
    environment:
      <<: *client
      DAS_URL: https://${DAS_ADDRESS:-127.0.0.1}:8081,https://${DAS_ADDRESS:-127.0.0.1}:8082,https://${DAS_ADDRESS:-127.0.0.1}:8083
      # It runs no items, so `das doctor` checks no sandbox.
      DAS_SLOTS: 0
      # `das token create` signs certificates and credentials for NATS with it.
      DAS_AUTHORITY: /setup/nodes/authority.json
    working_dir: /project
    volumes:
      - ${DAS_PROJECT:-.}:/project
      - admin:/setup/admin:ro
      - authority:/setup/nodes:ro
      # For `das cluster credential`: docs/guides/cluster/replace-a-service.md.
      - credentials:/setup/credentials
    healthcheck: { disable: true }

  # Writes a backup into a folder of the host. It depends on no service, so a nightly run starts and replaces no container.
  backup:
    <<: *das
    profiles: [cli]
    # Only root can both read the secrets of the user `node` and write to the folder of any user. The owner of the folder gets the file.
    user: root
    cap_add: [CHOWN, DAC_OVERRIDE]
    environment:
      DAS_HOME: /tmp/home
      DAS_AUTHORITY: /setup/nodes/authority.json
      DAS_DATABASE_URL_FILE: /setup/nodes/database-url
      DAS_TOKEN_FILE: /setup/admin/token
    entrypoint:
      - sh
      - -ec
      - |
        file=/backups/${COMPOSE_PROJECT_NAME:-das}-$$(date -u +%FT%H%M%SZ).tar.gz
        das cluster backup "$$file" "$$@"
        chown --reference /backups "$$file"
      - backup
    volumes:
      - admin:/setup/admin:ro
      - authority:/setup/nodes:ro
      # A folder that Docker creates would belong to root.
      - { type: bind, source: '${DAS_BACKUPS:-~/das-backups}', target: /backups, bind: { create_host_path: false } }
    healthcheck: { disable: true }

  # Fills the volumes of a cluster that has never started from the backup on its standard input.
  restore:
    <<: *das
    profiles: [cli]
    environment: { DAS_HOME: /data/home, DAS_DATABASE_URL_FILE: /setup/nodes/database-url }
    # The restore reads the file twice, so it needs a copy. `run --rm` deletes that copy with the volume /data.
    entrypoint: [sh, -ec, 'cat > /data/backup.tar.gz; exec das cluster restore /data/backup.tar.gz --setup-dir /setup']
    volumes: ['admin:/setup/admin', 'authority:/setup/nodes', 'bus:/setup/bus']
    depends_on: { db: { condition: service_healthy } }
    healthcheck: { disable: true }

  bus:
    <<: [*restricted, *server]
    image: nats:2-alpine
    command: -c /setup/bus/bus.conf
    # The owner of the files of `setup`.
    user: '1000:1000'
    ports: ['${DAS_ADDRESS:-127.0.0.1}:${DAS_BUS_PORT:-4222}:4222']
    volumes: ['bus:/setup/bus:nocopy']
    depends_on: *after-setup
    healthcheck:
      test: [CMD, wget, -q, -O, /dev/null, 'http://127.0.0.1:8222/healthz']
      interval: 2s
      timeout: 2s
      start_period: 600s

  db:
    <<: *server
    image: postgres:17
    shm_size: 256m
    stop_grace_period: 30s
    # While the image creates the database, only its socket accepts connections.
    healthcheck:
      { test: [CMD, pg_isready, -h, 127.0.0.1, -U, das_node, -d, das], interval: 2s, timeout: 5s, start_period: 600s }
    command: postgres -c hba_file=/etc/pg_hba.conf
    environment: { POSTGRES_PASSWORD_FILE: /docker-entrypoint-initdb.d/postgres.password }
    volumes:
      - db:/var/lib/postgresql/data
      - db-setup:/docker-entrypoint-initdb.d:ro,nocopy
      - ./infra/compose/pg_hba.conf:/etc/pg_hba.conf:ro
    depends_on: *after-setup

  # The password of an MQTT broker is the token of the cluster.
  mqtt:
    <<: [*restricted, *server]
    image: eclipse-mosquitto:2.0
    profiles: [mqtt]
    user: '1000:1000'
    entrypoint: [sh, -ec]
    command:
      # The users of the host can read the arguments of a process, so the programs get the token in files.
      - |
        umask 077
        echo "das:$$(cat /setup/admin/token)" > /tmp/passwords
        echo "-P $$(cat /setup/admin/token)" > /tmp/mosquitto_pub
        mosquitto_passwd -U /tmp/passwords
        exec mosquitto -c /etc/das.conf
    volumes: ['./infra/mosquitto.conf:/etc/das.conf:ro', 'admin:/setup/admin:ro,nocopy']
    depends_on: *after-setup
    healthcheck:
      test: XDG_CONFIG_HOME=/tmp mosquitto_pub -u das -t health -n
      interval: 2s
      timeout: 2s
      start_period: 600s

  jaeger:
    <<: *server
    image: jaegertracing/jaeger:2.21.0
    profiles: [tracing]
    mem_limit: 1g
    ports: ['127.0.0.1:16686:16686']

  # The stand-in for a DAS server. Only the nodes need it, so it publishes no port.
  das-server:
    <<: *example
    build: { context: ., dockerfile: infra/Dockerfile, target: examples }
    command: node das-server/dist/main.js --host 0.0.0.0 --metta das-server/animals.metta --generate 2000
    healthcheck: { <<: *example-health, test: [CMD, node, -e, "fetch('http://127.0.0.1:40009/ping')"] }

  # Gives the application a token of its own, which can only submit jobs. A later start keeps that token while it is valid.
  app-setup:
    <<: *das
    profiles: [demo]
    environment: { <<: *client, DAS_AUTHORITY: /setup/nodes/authority.json }
    working_dir: /setup/demo
    command:
      - bash
      - -euo
      - pipefail
      - -c
      - |
        if [ -s token ] && grep -qs CERTIFICATE nats.creds && DAS_TOKEN_FILE=token das jobs > /dev/null; then exit 0; fi
        umask 077
        rm -f nats.creds
        cp /setup/admin/ca.crt .
        das token create demo --scope submit,network --nats-credential nats.creds | grep -o 'das_[^ ]*' > next
        mv next token
    volumes: ['admin:/setup/admin:ro', 'authority:/setup/nodes:ro', 'demo:/setup/demo']
    depends_on: *after-nodes
    healthcheck: { disable: true }

  # The NestJS application of examples/nest-client.
  app:
    <<: *example
    pull_policy: never
    command: node nest-client/dist/main.js
    environment:
      <<: *client
      LISTEN_ADDRESS: 0.0.0.0
      DAS_TOKEN_FILE: /setup/demo/token
      DAS_CA_FILE: /setup/demo/ca.crt
      NATS_URL: tls://bus:4222
      NATS_CREDS: /setup/demo/nats.creds
      ATOMSPACE_URL: ${ATOMSPACE_URL:-http://das-server:40009}
      DASHBOARD_URL: https://${DAS_ADDRESS:-127.0.0.1}:8081
      # The real score takes microseconds, so one node would finish the job before the others have started.
      SCORE_CPU_MS: ${SCORE_CPU_MS:-5}
      THUMBNAIL_WIDTH: 64
    ports: ['127.0.0.1:3001:3000']
    volumes: ['demo:/setup/demo:ro,nocopy']
    depends_on:
      app-setup: { condition: service_completed_successfully, restart: true }
      das-server: { condition: service_healthy }
    healthcheck: { <<: *example-health, test: [CMD, node, -e, "fetch('http://127.0.0.1:3000')"] }

  prometheus:
    <<: *server
    image: prom/prometheus:v3.5.0
    profiles: [metrics]
    volumes: ['./infra/prometheus:/etc/prometheus:ro', 'prometheus:/prometheus']
    ports: ['127.0.0.1:9090:9090']

  grafana:
    <<: *server
    image: grafana/grafana:12.1.0
    profiles: [metrics]
    environment: { GF_AUTH_ANONYMOUS_ENABLED: 'true' }
    volumes:
      - grafana:/var/lib/grafana
      - ./infra/grafana/provisioning:/etc/grafana/provisioning:ro
      - ./infra/grafana/dashboards:/var/lib/grafana/dashboards:ro
    ports: ['127.0.0.1:3000:3000']

volumes:
  admin:
  authority:
  credentials:
  invitation:
  demo:
  bus:
  db-setup:
  db:
  node-1:
  node-2:
  node-3:
  prometheus:
  grafana:
