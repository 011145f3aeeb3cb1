// Key pairs that are safe to export as JWKs.

import { createPrivateKey, createPublicKey, generateKeyPairSync } from "node:crypto";

/**
 * Node 20 can deadlock while it exports a key that came directly from generateKeyPairSync(), so this parses the key from PEM.
 * Remove it when no supported version of Node does that.
 */
export function makeKeyPair(type, options) {
  const { privateKey } = generateKeyPairSync(type, { ...options, privateKeyEncoding: { type: "pkcs8", format: "pem" } });
  return { privateKey: createPrivateKey(privateKey), publicKey: createPublicKey(privateKey) };
}
