// engines: sqlite
// builds: broad asan
// load: light
//
// JSON Web Tokens: every form of key and algorithm, forgeries, and the claims that limit a token.

import assert from "node:assert/strict";
import { createHash, createHmac, generateKeyPairSync, sign } from "node:crypto";
import { describe, test } from "node:test";
import { assertRefusesToken, bearer, dateIn, dateSoon, encoded, jwt, operatorFile } from "../../support/credentials.mjs";
import { runToEnd, sharedGateway, startGateway } from "../../support/gateway.mjs";
import { call } from "../../support/http.mjs";
import { until } from "../../support/wait.mjs";

const secret = "a shared secret of more than 32 bytes";
const pairs = {
  RS256: generateKeyPairSync("rsa", { modulusLength: 2048 }),
  ES256: generateKeyPairSync("ec", { namedCurve: "P-256" }),
  EdDSA: generateKeyPairSync("ed25519"),
};
const signingKeys = { HS256: secret, ...Object.fromEntries(Object.entries(pairs).map(([name, pair]) => [name, pair.privateKey])) };
const pem = (key, type = "spki") => key.export({ format: "pem", type });
const publicPem = Object.fromEntries(Object.entries(pairs).map(([name, pair]) => [name, pem(pair.publicKey)]));
const publicJwk = Object.fromEntries(
  Object.entries(pairs).map(([name, pair]) => [name, { ...pair.publicKey.export({ format: "jwk" }), kid: `kid-${name}` }]),
);
const keySet = { keys: [...Object.values(publicJwk), { kty: "oct", kid: "kid-HS256", k: encoded(secret) }] };

const streamld = { subscribe: ["*"] };
const ask = (gateway, token) => call(gateway, "GET", "/streams", { headers: bearer(token) });

describe("keys", () => {
  for (const [form, text, accepted] of [
    ["a shared secret", secret, ["HS256"]],
    ["a shared secret with a line break behind it", `${secret}\r\n`, ["HS256"]],
    ["several public keys in PEM", Object.values(publicPem).join(""), ["RS256", "ES256", "EdDSA"]],
    ["a private key in PEM", pem(pairs.ES256.privateKey, "pkcs8"), ["ES256"]],
    ["one JWK", JSON.stringify(publicJwk.EdDSA), ["EdDSA"]],
    ["a JWKS", JSON.stringify(keySet, null, 2), ["HS256", "RS256", "ES256", "EdDSA"]],
  ]) {
    test(`${form}: ${accepted.join(", ")}`, async (t) => {
      const gateway = await startGateway(t, { args: ["--jwt-keys", operatorFile(text, t)] });
      for (const [algorithm, key] of Object.entries(signingKeys)) {
        const answer = await ask(gateway, jwt(algorithm, key, { exp: dateIn(60), streamld }));
        if (accepted.includes(algorithm)) assert.equal(answer.status, 200, `${algorithm}: ${answer.text}`);
        else assertRefusesToken(answer, algorithm);
      }
    });
  }

  // What anybody may read must never become the secret that tokens are signed with.
  const certificate = publicPem.RS256.replaceAll("PUBLIC KEY", "CERTIFICATE");
  for (const [form, text] of [
    ["a JWKS behind white space", `\n ${JSON.stringify(keySet)}`],
    ["a JWKS behind a byte-order mark", `\ufeff${JSON.stringify({ keys: [publicJwk.RS256] })}`],
    ["a bare list of JWKs", JSON.stringify([publicJwk.RS256])],
    ["a JWKS that is cut off", JSON.stringify({ keys: [publicJwk.RS256] }).slice(0, -1)],
    ["PEM behind other text", `The key of our issuer:\n${publicPem.RS256}`],
    ["PEM that is damaged", publicPem.RS256.replace(/\n..../, "\n????")],
    ["PEM that is cut off", publicPem.RS256.slice(0, -30)],
    ["PEM without its first and last line", ` ${publicPem.RS256.replaceAll(/-----.*-----\n/g, "")}`],
    ["a certificate", certificate],
    ["a key of OpenSSH", `ssh-ed25519 ${Buffer.from(publicJwk.EdDSA.x, "base64url").toString("base64")} issuer@example`],
  ]) {
    test(`${form} is no shared secret`, async (t) => {
      const path = operatorFile(text, t);
      const { code } = await runToEnd(["check", "--jwt-keys", path]);
      if (code !== 0) return; // A fault that the operator hears of.
      const gateway = await startGateway(t, { args: ["--jwt-keys", path] });
      for (const key of [text, text.trimEnd(), text.trim()]) {
        assertRefusesToken(await ask(gateway, jwt("HS256", key, { exp: dateIn(60), streamld })));
      }
    });
  }

  test("what is too short or no key is a fault, and is not shown", async (t) => {
    const otherCurve = generateKeyPairSync("ec", { namedCurve: "secp256k1" }).publicKey;
    for (const text of ["", "\n", "s".repeat(31), `${"s".repeat(31)}\n`, "{}", '{"keys":[]}', '{"kty":"oct","k":"c2hvcnQ"}', pem(otherCurve)]) {
      const end = await runToEnd(["check", "--jwt-keys", operatorFile(text, t)]);
      assert.notEqual(end.code, 0, text);
      assert.match(end.stderr, /--jwt-keys/);
      assert.doesNotMatch(end.stderr, /sss|c2hvcnQ/);
    }
  });
});

describe("forgeries", () => {
  const bySet = sharedGateway({ args: ["--jwt-keys", operatorFile(JSON.stringify(keySet))] });
  const byPem = sharedGateway({ args: ["--jwt-keys", operatorFile(Object.values(publicPem).join(""))] });
  const claims = { exp: dateIn(600), streamld };
  const refused = async (gateway, token, message) => assertRefusesToken(await ask(gateway, token), message);
  const withHeader = (header, signature = "") => `${encoded(header)}.${encoded(claims)}.${signature}`;

  test("no signature is none, however it is called", async () => {
    for (const alg of ["none", "None", "NONE", "nOnE", "", null, undefined, 0, ["HS256"], "HS256", "RS256", "ES256", "EdDSA"]) {
      for (const gateway of [bySet, byPem]) {
        await refused(gateway, withHeader({ alg }), `${alg}`);
        await refused(gateway, withHeader({ alg, kid: "kid-RS256" }, "AAAA"), `${alg}`);
      }
    }
  });

  test("a public key is no secret for HS256", async () => {
    for (const [name, pair] of Object.entries(pairs)) {
      const text = publicPem[name];
      const keys = [
        text,
        text.trimEnd(),
        Object.values(publicPem).join(""),
        Object.values(publicPem).join("").trimEnd(),
        pair.publicKey.export({ format: "der", type: "spki" }),
        JSON.stringify(publicJwk[name]),
        JSON.stringify(keySet),
        Buffer.from(publicJwk[name].n ?? publicJwk[name].x, "base64url"),
        publicJwk[name].n ?? publicJwk[name].x,
        "",
      ];
      for (const key of keys) {
        for (const header of [{}, { kid: `kid-${name}` }]) {
          await refused(byPem, jwt("HS256", key, claims, header), name);
          await refused(bySet, jwt("HS256", key, claims, header), name);
        }
      }
    }
  });

  test("a signature must fit both the algorithm in the header and the key", async () => {
    const text = (alg) => Buffer.from(`${encoded({ alg })}.${encoded(claims)}`);
    const signed = (alg, signature) => `${text(alg)}.${signature.toString("base64url")}`;
    const { RS256, ES256 } = signingKeys;
    const pss = { key: RS256, padding: 6, saltLength: 32 }; // RSA_PKCS1_PSS_PADDING
    for (const [alg, signature] of [
      ["PS256", sign("sha256", text("PS256"), RS256)],
      ["RS256", sign("sha256", text("RS256"), pss)],
      ["RS384", sign("sha256", text("RS384"), RS256)],
      ["ES384", sign("sha384", text("ES384"), { key: ES256, dsaEncoding: "ieee-p1363" })],
      ["ES256", sign("sha256", text("ES256"), ES256)], // DER
      ["HS512", createHmac("sha512", secret).update(text("HS512")).digest()],
      ["HS384", createHmac("sha384", secret).update(text("HS384")).digest()],
    ]) {
      await refused(bySet, signed(alg, signature), alg);
    }
    for (const [algorithm, key] of Object.entries(signingKeys)) {
      for (const alg of ["HS256", "RS256", "ES256", "EdDSA", "hs256", "Ed448"].filter((one) => one !== algorithm)) {
        await refused(bySet, jwt(algorithm, key, claims, { alg }), `${algorithm} called ${alg}`);
      }
    }
  });

  test("a signature of zeros, a short one and one that was changed are refused", async () => {
    for (const [algorithm, key] of Object.entries(signingKeys)) {
      const token = jwt(algorithm, key, claims);
      const [header, payload, signature] = token.split(".");
      const bytes = Buffer.from(signature, "base64url");
      const changed = Buffer.from(bytes);
      changed[5] ^= 1;
      const richer = encoded({ ...claims, streamld: { subscribe: ["*"], publish: ["*"] } });
      assert.equal((await ask(bySet, token)).status, 200, algorithm);

      for (const other of [
        Buffer.alloc(bytes.length),
        Buffer.alloc(0),
        bytes.subarray(1),
        bytes.subarray(0, -1),
        Buffer.concat([bytes, Buffer.alloc(1)]),
        changed,
      ]) {
        await refused(bySet, `${header}.${payload}.${other.toString("base64url")}`, algorithm);
      }
      await refused(bySet, `${header}.${richer}.${signature}`, algorithm);
      await refused(bySet, `${encoded({ alg: algorithm, kid: `kid-${algorithm}` })}.${payload}.${signature}`, algorithm);
      for (const odd of [
        `${header}.${payload}`,
        `${token}.`,
        `${token}.${signature}`,
        `.${token}`,
        `${header}..${signature}`,
        `${header}.${payload}.${signature}!`,
      ]) {
        await refused(bySet, odd, algorithm);
      }
    }
  });

  test("a token cannot bring or choose a key that is not the operator's", async () => {
    const own = generateKeyPairSync("rsa", { modulusLength: 2048 });
    const jwk = own.publicKey.export({ format: "jwk" });
    for (const header of [
      { jwk },
      { jwk, kid: "kid-RS256" },
      { jku: "http://127.0.0.1:1/keys" },
      { x5u: "http://127.0.0.1:1/" },
      { x5c: [encoded("x")] },
    ]) {
      await refused(bySet, jwt("RS256", own.privateKey, claims, header), JSON.stringify(header));
    }
    for (const kid of ["kid-ES256", "unknown", "../../../../dev/null", 0, null, ["kid-RS256"]]) {
      await refused(bySet, jwt("RS256", signingKeys.RS256, claims, { kid }), `kid ${kid}`);
      await refused(bySet, jwt("HS256", "", claims, { kid }), `kid ${kid}`);
    }
    assert.equal((await ask(bySet, jwt("RS256", signingKeys.RS256, claims, { kid: "kid-RS256" }))).status, 200);
  });

  test("a header that asks for more than is understood is refused", async () => {
    for (const header of [{ crit: ["exp"] }, { crit: ["b64"], b64: false }, { crit: [] }]) {
      await refused(bySet, jwt("HS256", secret, claims, header), JSON.stringify(header));
    }
  });

  test("what is no claims set is refused, and harms nobody", async () => {
    const hash = createHash("sha256").update("x").digest("hex");
    for (const payload of ["", "x", "null", "[]", "1", '"x"', "{", `{"streamld":${"[".repeat(3000)}`, "\u0000", hash]) {
      await refused(bySet, jwt("HS256", secret, payload), payload.slice(0, 30));
    }
    for (const token of ["..", "...", ".", "a.b.c", "....".repeat(500), `${encoded({ alg: "HS256" })}.${"A".repeat(5000)}.AAAA`]) {
      await refused(bySet, token, token.slice(0, 30));
    }
  });
});

describe("claims", () => {
  const key = operatorFile(secret);
  const gateway = sharedGateway({ args: ["--jwt-keys", key, "--public-url", "https://events.example/"] });
  const status = async (claims, where = gateway) => (await ask(where, jwt("HS256", secret, { streamld, ...claims }))).status;

  test("a token is good from nbf until exp, and without exp for ever", async () => {
    assert.equal(await status({}), 200);
    assert.equal(await status({ nbf: dateIn(-5), exp: dateIn(60), iat: dateIn(-5) }), 200);
    for (const claims of [{ exp: dateIn(-1) }, { exp: 0 }, { exp: -1 }, { nbf: dateIn(60) }, { nbf: dateIn(60), exp: dateIn(120) }]) {
      assert.equal(await status(claims), 401, JSON.stringify(claims));
    }
  });

  test("a time that is no number does not mean `for ever`", async () => {
    for (const name of ["exp", "nbf"]) {
      for (const value of [null, "", "never", `${dateIn(60)}`, [], {}, true]) {
        assert.equal(await status({ [name]: value }), 401, `${name} ${JSON.stringify(value)}`);
      }
    }
    assert.equal(await status({ exp: dateIn(60) + 0.5 }), 200);
    assert.equal(await status({ nbf: 1e300 }), 401);
    assert.equal(await status({ exp: -1e300 }), 401);
    // Far away, and not wrapped round into the past.
    for (const exp of [253402300799, 9223372036, 1e11, 2 ** 53]) assert.equal(await status({ exp }), 200, `${exp}`);
  });

  test("a token that was good is not remembered beyond its exp, nor one that was refused before its nbf", async () => {
    const short = jwt("HS256", secret, { streamld, exp: dateSoon() });
    const early = jwt("HS256", secret, { streamld, nbf: dateSoon() });
    assert.equal((await ask(gateway, short)).status, 200);
    assert.equal((await ask(gateway, early)).status, 401);

    await until(async () => (await ask(gateway, short)).status === 401, "the end of the one");
    await until(async () => (await ask(gateway, early)).status === 200, "the beginning of the other");
  });

  test("a grant stands in the claim `streamld`, whole and in form", async () => {
    for (const grant of [undefined, null, "*", ["*"], { subscribe: "*" }, { subscribe: [1] }, { subscribe: ["*"], admin: "yes" }]) {
      assert.equal(await status({ streamld: grant }), 401, JSON.stringify(grant));
    }
    assert.equal(await status({ streamld: {} }), 403);
    assert.equal(await status({ streamld: undefined, scope: "streamld", subscribe: ["*"] }), 401);
  });

  test("a token for others is not good here", async (t) => {
    const named = await startGateway(t, { args: ["--jwt-keys", key, "--jwt-audience", "orders", "--public-url", "https://events.example"] });
    const nameless = await startGateway(t, { args: ["--jwt-keys", key] });
    const url = "https://events.example";
    for (const [where, aud, expected] of [
      [named, undefined, 401],
      [named, "orders", 200],
      [named, ["other", "orders"], 200],
      [named, url, 401],
      [named, "order", 401],
      [named, "orders ", 401],
      [named, [], 401],
      [named, ["other"], 401],
      [named, null, 401],
      [named, { orders: true }, 401],
      [gateway, undefined, 200],
      [gateway, url, 200],
      [gateway, "orders", 401],
      [nameless, undefined, 200],
      [nameless, url, 401],
      [nameless, "", 401],
    ]) {
      assert.equal(await status({ aud }, where), expected, JSON.stringify(aud));
    }
  });

  test("a token of another issuer is not good where one is asked for", async (t) => {
    const iss = "https://login.example/";
    const picky = await startGateway(t, { args: ["--jwt-keys", key, "--jwt-issuer", iss] });
    assert.equal(await status({ iss }, picky), 200);
    for (const other of [undefined, "https://login.example", [iss], null])
      assert.equal(await status({ iss: other }, picky), 401, JSON.stringify(other));
  });
});
