// Forwards the gateway's paths, so that the browser sees a single origin and needs no CORS. See docs/guides/react.md.

// `ws` forwards WebSocket connections. Do not set `changeOrigin`.
const gateway = { target: "http://127.0.0.1:8080", ws: true };

// biome-ignore lint/style/noDefaultExport: Vite requires it.
export default {
  server: {
    port: 5173,
    strictPort: true,
    proxy: {
      "/streams": gateway,
      "/events": gateway,
      "/replication": gateway,
      "/streamld": gateway,
    },
  },
};
