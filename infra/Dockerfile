# One image for all roles: a node (default), one service (`node apps/executor/dist/main.js`), or `das`.
# docker build -f infra/Dockerfile -t das-node .
FROM node:22-bookworm-slim AS build
WORKDIR /das
COPY package.json package-lock.json tsconfig.json tsconfig.base.json vite.config.mjs ./
COPY libs libs
COPY apps apps
COPY tools tools
COPY examples examples
RUN npm ci --no-audit --no-fund && npm run build && npm prune --omit=dev --no-audit --no-fund

FROM node:22-bookworm-slim
RUN apt-get update \
  && apt-get install -y --no-install-recommends bubblewrap python3 util-linux \
  && rm -rf /var/lib/apt/lists/*
WORKDIR /das
COPY --from=build /das ./
COPY LICENSE ./
RUN printf '#!/bin/sh\nexec node -- /das/dist/das.js "$@"\n' >/usr/local/bin/das && chmod +x /usr/local/bin/das
# Scripts run as the user of the container, `node`, which can write only to /data and /tmp.
RUN mkdir /data && chown node:node /data
USER node
VOLUME /data
ENV NODE_ENV=production DAS_HOME=/data DAS_BIND=0.0.0.0 DAS_REST_PORT=8080 DAS_NODE_PROGRAM=/das/dist/node.js
EXPOSE 8080
HEALTHCHECK --interval=5s --timeout=3s --start-period=20s --retries=3 \
  CMD ["node", "-e", "fetch('http://127.0.0.1:' + process.env.DAS_REST_PORT + '/health/ready').then(r => process.exit(r.ok ? 0 : 1), () => process.exit(1))"]
CMD ["node", "dist/node.js"]
