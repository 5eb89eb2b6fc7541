# One image with the package: a node (default), some of its services (DAS_NODE_SERVICES), or `das`.
# docker build -f infra/Dockerfile -t das-node .
FROM node:26-bookworm-slim AS manifests
WORKDIR /clone
COPY . .
RUN mkdir /manifests && find . -name package.json -exec cp --parents --target-directory /manifests .npmrc package-lock.json {} +

FROM node:26-bookworm-slim AS build
WORKDIR /clone
# The packages have a layer of their own, so that a change of the sources does not download them again.
COPY --from=manifests /manifests .
RUN npm ci --no-audit --no-fund
COPY . .
RUN npm run package -- /package && npm install --global --prefix /installed /package/das-node-*.tgz

FROM node:26-bookworm-slim AS das
LABEL org.opencontainers.image.title="DAS Node" \
  org.opencontainers.image.description="Runs a script on all your machines" \
  org.opencontainers.image.licenses="Apache-2.0"
# A backup needs pg_dump in the major version of the server. Debian has only 15, so the script adds the repository of Postgres.
ARG POSTGRES_CLIENTS="postgresql-client-17 postgresql-client-18"
# pip installs the requirements.txt of a job. The example das-quality imports websocket-client.
# Jobs have the locale and the time zone of their client.
RUN apt-get update \
  && apt-get install -y --no-install-recommends bubblewrap ca-certificates locales-all postgresql-common python3 python3-pip python3-websocket tzdata util-linux \
  && /usr/share/postgresql-common/pgdg/apt.postgresql.org.sh -y \
  && apt-get install -y --no-install-recommends $POSTGRES_CLIENTS \
  && rm -rf /var/lib/apt/lists/*
COPY --from=build /installed /usr/local
# Scripts run as the user of the container, `node`, which can write only to /data and /tmp.
# New volumes get the owner and the mode of these folders.
RUN install -d -o node -g node /data /setup /setup/db \
  && install -d -o node -g node -m 700 /setup/admin /setup/nodes /setup/bus /setup/worker /setup/demo /setup/credentials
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

# The examples for the demo: the stand-in for a DAS server, and the NestJS application with the packed client.
FROM build AS build-examples
# The clone has the packages of the thumbnails only for its tests, so they are moved to the packages that remain.
RUN npx tsc -p examples/nest-client && npm run package:client -- /package \
  && npm install --save-prod --omit=dev --no-audit --no-fund @nestjs/config sharp && npm prune --omit=dev --no-audit --no-fund \
  && mkdir -p node_modules/@das-node/client \
  && tar -xzf /package/das-node-client-*.tgz -C node_modules/@das-node/client --strip-components 1

FROM node:26-bookworm-slim AS examples
WORKDIR /examples
COPY --from=build-examples /clone/node_modules node_modules
COPY --from=build-examples /clone/examples .
USER node

# The last stage is the default of `docker build`. Compose names its stage, because the classic builder builds all earlier ones.
FROM das
