// What one writes in Bun: its own WebSocket server and topics, under the paths of streamld.
// Nothing is stored. bun bun_server.mjs PORT

globalThis.Bun.serve({
  hostname: "127.0.0.1",
  port: Number(process.argv[2]),
  development: false,
  routes: {
    "/streams/:stream/events": async (request, server) => {
      server.publish(request.params.stream, await request.text());
      return new Response("{}", { status: 201 });
    },
    "/replication": (request, server) => {
      const stream = new URL(request.url).searchParams.get("stream");
      if (!server.upgrade(request, { data: { stream } })) return new Response(null, { status: 426 });
    },
  },
  websocket: { open: (socket) => socket.subscribe(socket.data.stream), message() {} },
});
