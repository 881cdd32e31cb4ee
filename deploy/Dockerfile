# An image of one node. The defaults build the chat of this repository. For another application that depends on simurgh:
#
#   docker build -f deploy/Dockerfile --build-arg APP=. -t my-app .
#
# The first argument of the container is the module of the application. Default: "./dist/server.js".
# For SIMURGH_STORE=postgres, the application needs "pg" in its dependencies.
# The image gets the whole folder, so its .dockerignore must exclude .env and .git: see docs/guides/docker.md.
ARG NODE_VERSION=24

FROM node:${NODE_VERSION}-bookworm-slim AS build
WORKDIR /srv/app
COPY . .
RUN --mount=type=cache,target=/var/cache/npm npm ci --no-audit --no-fund --cache /var/cache/npm
RUN npm run build
# Removes the packages and benchmarks that only the build needs.
RUN rm -rf bench && npm prune --omit=dev --no-audit --no-fund
# It can hold the token of a private registry.
RUN rm -f .npmrc

FROM node:${NODE_VERSION}-bookworm-slim
ENV NODE_ENV=production PORT=4000 HEALTH_PORT=4001
COPY --from=build /srv/app /srv/app
# The folder of the application in the repository.
ARG APP=examples/chat
WORKDIR /srv/app/${APP}
# The number of the user "node". Kubernetes can check only a number with runAsNonRoot.
USER 1000:1000
# The ports for clients, health checks and the mesh.
EXPOSE 4000 4001 7000
STOPSIGNAL SIGTERM
# A draining node is healthy, so this does not use /ready.
HEALTHCHECK --interval=10s --timeout=3s --start-period=30s --retries=3 \
  CMD ["node", "-e", "const fail = (why) => { console.log(why); process.exit(1); }; require('http').get({ port: process.env.HEALTH_PORT, path: '/health' }, ({ statusCode }) => statusCode === 200 ? process.exit() : fail(statusCode)).on('error', fail)"]
# Without a shell or npm, so that signals reach the node.
ENTRYPOINT ["node", "/srv/app/node_modules/simurgh/dist/cli/main.js", "node"]
CMD ["./dist/server.js", "--host", "0.0.0.0"]
