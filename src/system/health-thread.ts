/**
 * The program of the thread behind a health port. `GET /ready` answers 200 or 503 as the node last said, and whether it
 * serves. `/metrics` and paths below `/api` wait for the event loop. On every other path, GET, HEAD and OPTIONS answer 200, because
 * load balancers check different paths. Other methods answer 404 there, so that a request to a wrong path does not look successful.
 * The program is a string, so that bundles need no second file.
 */
export const healthThread = `
const { createServer } = require("node:http");
const { parentPort, workerData } = require("node:worker_threads");
const { host, port, hungMsMax, report, servingHeader, fullHeader, silentHeader, bodyBytesMax } = workerData;

const waiting = new Map();
let lastId = 0;
const answer = (response, status, headers, body = "") => {
  response.writeHead(status, { ...headers, "content-length": Buffer.byteLength(body), connection: "close" });
  response.end(body);
};

parentPort.on("message", ({ id, status, headers, body }) => {
  const response = waiting.get(id);
  if (response !== undefined) answer(response, status, headers, body);
});

const relay = (request, response, target) => {
  const chunks = [];
  let bytes = 0;
  request.on("data", (chunk) => {
    // One chunk above the limit is passed on, so that the event loop sees that the body is too large.
    if (bytes <= bodyBytesMax) chunks.push(chunk);
    bytes += chunk.length;
  });
  request.on("end", () => {
    const id = ++lastId;
    waiting.set(id, response);
    response.on("close", () => waiting.delete(id));
    const { method, headers } = request;
    parentPort.postMessage({ id, method, target, headers, body: Buffer.concat(chunks) });
  });
};

const checkMethods = ["GET", "HEAD", "OPTIONS"];
// Many load balancers send HTTP/1.1 without Host.
const server = createServer({ requireHostHeader: false }, (request, response) => {
  const silentMs = Number((process.hrtime.bigint() - Atomics.load(report, 0)) / 1000000n);
  if (silentMs > hungMsMax) return request.socket.destroy();

  // Some checks send a whole URL, as to a proxy.
  const target = request.url.replace(/^https?:[/][/][^/?#]*/i, "");
  const [path] = target.split("?");
  const [first] = path.split("/").filter(Boolean);
  if (first === "metrics" || first === "api") return relay(request, response, target);
  if (first !== "ready" && first !== "health" && !checkMethods.includes(request.method)) {
    const message = request.method + " " + path + " does not exist; the HTTP API is below /api";
    const headers = { "content-type": "application/json" };
    return answer(response, 404, headers, JSON.stringify({ error: "not_found", message }) + "\\n");
  }

  const isReady = Atomics.load(report, 1) === 1n;
  const isServing = Atomics.load(report, 2) === 1n ? "yes" : "no";
  const headers = { "content-type": "text/plain", [silentHeader]: silentMs, [servingHeader]: isServing };
  if (Atomics.load(report, 3) === 1n) headers[fullHeader] = "yes";
  answer(response, first === "ready" && !isReady ? 503 : 200, headers, isReady ? "ready\\n" : "not ready\\n");
});

server.maxConnections = 256;
server.headersTimeout = server.requestTimeout = 2000;
server.on("error", ({ code, message }) => parentPort.postMessage({ code, message }));
server.listen({ host, port }, () => parentPort.postMessage(server.address().port));
`;
