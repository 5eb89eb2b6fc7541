# One image with the package: a node (default), some of its services (DAS_NODE_SERVICES), or `das`.
# docker build -f infra/Dockerfile -t das-node .
FROM node:22-bookworm-slim AS build
WORKDIR /clone
COPY . .
RUN npm ci --no-audit --no-fund && npm run package -- /package && npm install --global --prefix /installed /package/das-node-*.tgz

FROM node:22-bookworm-slim
LABEL org.opencontainers.image.title="DAS Node" \
  org.opencontainers.image.description="Runs a script on all your machines" \
  org.opencontainers.image.licenses="Apache-2.0"
# A backup needs pg_dump in the major version of the server. Debian has only 15, so the script adds the repository of Postgres.
ARG POSTGRES_CLIENTS="postgresql-client-17 postgresql-client-18"
RUN apt-get update \
  && apt-get install -y --no-install-recommends bubblewrap ca-certificates postgresql-common python3 util-linux \
  && /usr/share/postgresql-common/pgdg/apt.postgresql.org.sh -y \
  && apt-get install -y --no-install-recommends $POSTGRES_CLIENTS \
  && rm -rf /var/lib/apt/lists/*
COPY --from=build /installed /usr/local
# Scripts run as the user of the container, `node`, which can write only to /data and /tmp.
# New volumes get the owner and the mode of these folders.
RUN install -d -o node -g node /data /setup /setup/db \
  && install -d -o node -g node -m 700 /setup/admin /setup/nodes /setup/bus /setup/worker
USER node
VOLUME /data
ENV NODE_ENV=production DAS_HOME=/data DAS_BIND=0.0.0.0 DAS_REST_PORT=8080
# A node waits for its servers without a limit. Only Compose or Kubernetes gives up.
ENV DAS_CONNECT_TIMEOUT_MS=0
EXPOSE 8080
# A worker has only DAS_HEALTH_PORT. The request stays in the container and contains no secret, so it accepts any certificate.
HEALTHCHECK --interval=5s --timeout=10s --start-period=600s --retries=3 CMD ["node", "-e", "\
  const { DAS_HEALTH_PORT, DAS_REST_PORT } = process.env; \
  const request = { host: '127.0.0.1', port: DAS_HEALTH_PORT || DAS_REST_PORT, path: '/health/ready', rejectUnauthorized: false }; \
  const ask = (scheme) => require(scheme).get(request, (reply) => process.exit(reply.statusCode === 200 ? 0 : 1)); \
  ask('https').on('error', () => ask('http').on('error', () => process.exit(1)));"]
CMD ["node", "/usr/local/lib/node_modules/das-node/dist/node.js"]
