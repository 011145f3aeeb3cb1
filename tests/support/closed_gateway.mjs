// A gateway that asks for tokens, with an operator who can take them away.

import { writeFileSync } from "node:fs";
import { as, operatorFile, tokenLines } from "./credentials.mjs";
import { startGateway } from "./gateway.mjs";

export const everything = { publish: ["*"], subscribe: ["*"], admin: true };

/** `grants` by role. The test's own requests come from a role that may do everything. */
export async function startClosedGateway(t, grants = {}, args = []) {
  const known = { tester: everything, ...grants };
  const file = operatorFile(tokenLines(known), t);
  const gateway = await startGateway(t, { args: ["--tokens", file, ...args] });
  return Object.assign(gateway, {
    headers: as("tester"),
    /** What is connected with its token is cut off within a second. */
    revoke(role) {
      delete known[role];
      writeFileSync(file, tokenLines(known));
      gateway.signal("SIGHUP");
    },
  });
}
