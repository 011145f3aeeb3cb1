// A gateway whose tokens list the rooms of a user, and the backend that signs them.

import { everything } from "../../support/closed_gateway.mjs";
import { as, dateIn, jwt, operatorFile, tokenLines } from "../../support/credentials.mjs";
import { startGateway } from "../../support/gateway.mjs";
import { accepts, revoke, secret } from "../../support/revocations.mjs";

export async function startRoomGateway(t, options) {
  const args = [
    ...["--tokens", operatorFile(tokenLines({ operator: everything }), t), "--revocations", "revocations"],
    ...["--jwt-keys", operatorFile(secret, t), "--jwt-grant", '{"subscribe":["room.{rooms}"],"publish":["room.{rooms}"]}'],
  ];
  const gateway = Object.assign(await startGateway(t, { ...options, args }), { headers: as("operator") });
  await accepts(gateway, { authorization: `Bearer ${new Backend().token()}` });
  return gateway;
}

/** The backend's view of one user. `calls` has the argument of each call of `token` and `authorize`. */
export class Backend {
  calls = [];
  lifetime = 900;
  user = "ann";
  /** Called before each token is signed. It can throw, or return what the route responds instead. */
  fault = () => {};
  #issued = 0;

  constructor(rooms = []) {
    this.rooms = new Set(rooms);
  }

  token = () => this.authorize();

  authorize = (names) => {
    this.calls.push(names);
    const isRequested = (room) => !names || names.includes("room.*") || names.includes(`room.${room}`);
    const claims = { sub: this.user, iat: ++this.#issued, exp: dateIn(this.lifetime), rooms: [...this.rooms].filter(isRequested) };
    return this.fault() ?? jwt("HS256", secret, claims);
  };

  revoke(gateway) {
    return revoke(gateway, "ann", { issuedBefore: this.#issued + 0.5 });
  }
}
