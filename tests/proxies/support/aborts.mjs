// The proxies that end an aborted response normally. See "Aborted responses" in docs/operations/proxies.md.

import { execFileSync } from "node:child_process";

/** Version 2.6 of Caddy and HAProxy hides an abort, whichever protocol the upstream uses. HAProxy does so only for HTTP/2 clients. */
export function hidesAborts(program, isHttp2Client) {
  if (program !== "caddy" && !(program === "haproxy" && isHttp2Client)) return false;
  const env = { ...process.env, PATH: `${process.env.PATH}:/usr/sbin` };
  const banner = execFileSync(program, [program === "caddy" ? "version" : "-v"], { encoding: "utf8", env });
  return /\d+\.\d+/.exec(banner)[0] === "2.6";
}
