// The application that a reader of docs/guides/login.md already has: Express with a session cookie, and an identity provider.
// login.test.mjs copies it next to the guide's files, and runs it as `node login_app.mjs SITE_URL`.

import { generateKeyPairSync } from "node:crypto";
import { readFileSync } from "node:fs";
import express from "express";
import jwt from "jsonwebtoken";
import { sendToken } from "./token.mjs";

const site = process.argv[2];
const gateway = process.env.STREAMLD_URL;
const app = express();

app.use((request, _response, next) => {
  request.session = { userId: new URLSearchParams(request.headers.cookie).get("user") };
  next();
});
app.get("/login", (_request, response) => response.send("Logged out"));
app.get("/login/:user", ({ params }, response) => response.cookie("user", params.user).redirect("/"));
app.get("/token", sendToken);
app.get("/", ({ query, session }, response) => {
  response.send(readFileSync("orders.html", "utf8").replace('"alice"', JSON.stringify(query.sub ?? session.userId)));
});

app.get("/plain", (_request, response) => response.send(readFileSync("ticket_page.html", "utf8").replace("http://127.0.0.1:8080", gateway)));
app.post("/ticket", async ({ headers, session }, response) => {
  if (!session.userId) return response.sendStatus(401);
  const token = await (await fetch(`${site}/token`, { headers: { cookie: headers.cookie } })).text();
  const { ticket } = await (await fetch(`${gateway}/tickets`, { method: "POST", headers: { authorization: `Bearer ${token}` } })).json();
  response.json({ stream: `orders.${session.userId}`, ticket });
});

const { publicKey, privateKey } = generateKeyPairSync("rsa", {
  modulusLength: 2048,
  publicKeyEncoding: { format: "jwk" },
  privateKeyEncoding: { format: "pem", type: "pkcs8" },
});
app.get("/.well-known/openid-configuration", (_request, response) => response.json({ issuer: site, jwks_uri: `${site}/keys` }));
app.get("/keys", (_request, response) => response.json({ keys: [publicKey] }));
app.get("/issue", ({ query }, response) => {
  response.send(jwt.sign({ ...query }, privateKey, { algorithm: "RS256", issuer: site, audience: "streamld", expiresIn: "1h" }));
});

app.listen(new URL(site).port, "127.0.0.1");
