// What StreamLD leaves open, as the streamld gateway does it.

export function adapter(base, request) {
  const resource = (stream) => `${base}/streams/${stream}`;
  async function change(url, options) {
    const answer = await request(url, options);
    const text = await answer.text();
    if (answer.status >= 300) throw new Error(`${options.method} ${url}: ${answer.status} ${text}`);
  }
  return {
    bindings: ["sse", "websocket-replication"],
    resource,
    publish: (stream, payload) =>
      change(`${resource(stream)}/events`, { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(payload) }),
    trim: (stream, through) => change(`${resource(stream)}/events?through=${through}`, { method: "DELETE" }),
  };
}
