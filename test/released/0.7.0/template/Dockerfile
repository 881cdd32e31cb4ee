FROM node:24-slim AS build
WORKDIR /app
COPY . .
RUN npm install && npm run build && npm prune --omit=dev
# It can hold the token of a private registry.
RUN rm -f .npmrc

FROM node:24-slim
ENV NODE_ENV=production
WORKDIR /app
COPY --from=build /app .
USER node
EXPOSE 4000
# Without npm, so that `docker stop` reaches the node, which then drains.
# With --ready-needs-engine false, an outage of the database doesn't make the platform restart the instances.
ENTRYPOINT ["node", "node_modules/simurgh/dist/cli/main.js", "node", "dist/server.js", "--host", "0.0.0.0", "--ready-needs-engine", "false"]
