// Preloaded into the Node tests. Records each API response that a test reads and each webhook that it receives, as one
// JSON line in the directory TRAFFIC_DIR. traffic_check.mjs then validates them. A single check afterwards is much
// cheaper than compiling the schemas in every process, and adds no requests to the servers under test.
const { subscribe } = require('node:diagnostics_channel');
const { appendFileSync } = require('node:fs');
const { gunzipSync } = require('node:zlib');

const directory = process.env.TRAFFIC_DIR;
const test = process.argv[1];

function record(exchange) {
  appendFileSync(`${directory}/${process.pid}.jsonl`, `${JSON.stringify({ test, ...exchange })}\n`);
}

// These headers distinguish the edge from the mock servers of the tests, whose responses may be invalid on purpose.
const isFromEdge = (header) =>
  header('content-type')?.startsWith('application/json') && header('x-content-type-options') === 'nosniff';

// Records the body of an IncomingMessage. A `data` listener would start the stream before the test reads it.
function recordBody(message, exchange) {
  const { push } = message;
  const chunks = [];
  const decode = message.headers['content-encoding'] === 'gzip' ? gunzipSync : (bytes) => bytes;
  message.push = (chunk) => {
    if (chunk !== null) chunks.push(chunk);
    else if (message.complete) record({ ...exchange, body: decode(Buffer.concat(chunks)).toString() });
    return push.call(message, chunk);
  };
}

function recordFetch() {
  const original = globalThis.fetch;
  globalThis.fetch = async (...args) => {
    const response = await original(...args);
    if (!isFromEdge((name) => response.headers.get(name))) return response;
    const read = response.text.bind(response);
    const text = async () => {
      const body = await read();
      record({ path: new URL(response.url).pathname, status: response.status, body });
      return body;
    };
    return Object.assign(response, { text, json: () => text().then(JSON.parse) });
  };
}

if (directory && test?.endsWith('.test.mjs')) {
  recordFetch();
  subscribe('http.client.response.finish', ({ request, response }) => {
    if (isFromEdge((name) => response.headers[name]))
      recordBody(response, { path: request.path.split('?')[0], status: response.statusCode });
  });
  subscribe('http.server.request.start', ({ request }) => {
    if (request.headers['webhook-signature'] && request.headers['user-agent']?.startsWith('parley'))
      recordBody(request, { webhook: true });
  });
}
