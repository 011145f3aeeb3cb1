#pragma once
// What proxies say of the client behind them: Forwarded (RFC 7239), or X-Forwarded-For, -Proto,
// -Host and -Prefix. Anybody can send these headers, so only those of trusted proxies are read.
// Pure; any thread.

#include "net/peer.hpp"
#include "net/request.hpp"

#include <string>

namespace streamld::net {

/// How the client asked. Empty texts: nobody who is trusted has said it.
struct forwarding {
    peer client;        // The first one, seen from here, that is no trusted proxy.
    std::string scheme; // "http" or "https"
    std::string host;   // With its port, if there was one.
    std::string prefix; // The path that the proxy takes away: "/events".
};

/// `from` is who has connected. Where X-Forwarded-For and Forwarded are both there, the former
/// counts: most proxies set it, and pass on what a client has written into the other.
[[nodiscard]] forwarding
read_forwarding(const request& head, const peer& from, const trusted_proxies& trusted);

/// True if a forwarding header names a client that is not on this machine, or if the request has
/// the form that nginx gives it by default, which names no client. The headers need not be trusted,
/// so the result can only be a reason to refuse a request.
[[nodiscard]] bool has_remote_client(const request& head);

} // namespace streamld::net
