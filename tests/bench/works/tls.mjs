// SSE over TLS with HTTP/1.1 and HTTP/2, beside nginx with nchan: fan-out, and the memory of an idle subscriber.

import { nchanWithTls, streamld } from "../servers.mjs";
import { occasional } from "./contender.mjs";
import { fanoutOn } from "./fanout.mjs";
import { idleOn } from "./readers.mjs";

const shapes = [
  { name: "http1", title: "HTTP/1.1", options: {} },
  { name: "http2-1", title: "HTTP/2 with one stream per connection", options: { "http2-streams": 1 } },
  { name: "http2-100", title: "HTTP/2 with 100 streams per connection", options: { "http2-streams": 100 } },
];

const servers = (gateways) => [...gateways.map((gateway) => streamld({ ...gateway, hasTls: true })), nchanWithTls];

const fanout = ({ name, title, options }) => ({
  name: `tls-fanout-${name}`,
  title: `fan-out, SSE over TLS, ${title}, 1000 readers, one event in flight`,
  unit: "deliveries/s",
  limit: nchanWithTls.name,
  goals: [{ member: "cpu", atLeast: 1.5, of: nchanWithTls.name }],
  contenders: (gateways) => servers(gateways).map(fanoutOn("sse", { tls: true, readers: 1000, ...options })),
});

const idle = ({ name, title, options }) => ({
  name: `tls-idle-${name}`,
  title: `memory of an idle subscriber, SSE over TLS, ${title}`,
  unit: "bytes (PSS)",
  limit: nchanWithTls.name,
  isBetterLow: true,
  contenders: (gateways) =>
    servers(gateways)
      .map(idleOn("sse", { tls: true, ...options }))
      .map(occasional),
});

export const tlsWorks = [...shapes.map(fanout), ...shapes.map(idle)];
