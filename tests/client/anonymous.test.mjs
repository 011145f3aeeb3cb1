// engines: sqlite
// builds: broad release
//
// The client without a token, on a gateway with --anonymous-grant.

import assert from "node:assert/strict";
import { test } from "node:test";
import { connect, record, transports } from "../support/client.mjs";
import { as, operatorFile, tokenLines } from "../support/credentials.mjs";
import { startGateway } from "../support/gateway.mjs";
import { publish } from "../support/http.mjs";
import { until } from "../support/wait.mjs";

for (const transport of transports) {
  test(`${transport}: a request that needs a token fails alone, and the public stream continues`, async (t) => {
    const tokens = operatorFile(tokenLines({ backend: { publish: ["*"] } }), t);
    const gateway = await startGateway(t, { args: ["--anonymous-grant", '{"subscribe":["board"]}', "--tokens", tokens] });

    for (const token of [undefined, () => undefined, () => null]) {
      const client = connect(t, gateway, { transport, token });
      const [secret, board] = [record(client, "secret", { after: 0 }), record(client, "board", { after: 0 })];

      await assert.rejects(secret.subscription.closed, { code: "unauthorized", message: /`secret` requires a token/ });
      await assert.rejects(client.publish("board", {}), { code: "unauthorized" });
      await board.reached(await publish(gateway, "board", {}, { headers: as("backend") }));
    }
    await until(() => /refused .*`secret` requires a token/.test(gateway.stderr), "the log names the stream");
  });
}
