#include "cli/doctor/cures.hpp"

#include "base/ascii.hpp"

#include <boost/algorithm/string/replace.hpp>

#include <utility>

namespace streamld::app::doctor {

namespace {

struct remedy {
    cause against;
    std::string_view program;
    std::string_view place;
    // `{detail}` stands for the detail, `{variable}` for its form in an nginx variable name.
    std::string_view lines;
};

constexpr std::string_view in_location = "in the location with proxy_pass";
constexpr std::string_view in_site = "in the site block";
constexpr std::string_view in_reverse_proxy = "in reverse_proxy";
constexpr std::string_view in_defaults = "in the defaults section";
constexpr std::string_view in_backend = "in the backend";
constexpr std::string_view in_virtual_host = "in the VirtualHost";
constexpr std::string_view in_proxy_pass = "at the end of the ProxyPass line";
constexpr std::string_view in_labels = "in the labels (replace NAME with your own name for it)";
constexpr std::string_view for_entry_point =
    "on the command line (replace NAME with the entry point)";
constexpr std::string_view to_remove = "remove"; // It does the right thing by itself.

constexpr std::string_view allow_encoded_characters =
    "--entryPoints.NAME.http.encodedCharacters.allowEncodedSlash=true\n"
    "--entryPoints.NAME.http.encodedCharacters.allowEncodedPercent=true\n"
    "--entryPoints.NAME.http.encodedCharacters.allowEncodedQuestionMark=true\n"
    "--entryPoints.NAME.http.encodedCharacters.allowEncodedHash=true";

constexpr remedy remedies[] = {
    // A gateway believes the forwarding headers of a trusted proxy, so a client's must not pass.
    {cause::no_gateway,
     "nginx",
     in_location,
     "proxy_pass http://127.0.0.1:8080;\n"
     "proxy_set_header X-Forwarded-For $remote_addr;\n"
     "proxy_set_header X-Forwarded-Proto $scheme;\n"
     "proxy_set_header X-Forwarded-Host \"\";\n"
     "proxy_set_header X-Forwarded-Prefix \"\";\n"
     "proxy_set_header Forwarded \"\";"},
    {cause::no_gateway,
     "Caddy",
     in_site,
     "reverse_proxy 127.0.0.1:8080 {\n"
     "    header_up -Forwarded\n"
     "    header_up -X-Forwarded-Prefix\n"
     "}"},
    {cause::no_gateway,
     "HAProxy",
     in_backend,
     "server gateway 127.0.0.1:8080\n"
     "http-request del-header Forwarded\n"
     "http-request del-header x-forwarded- -m beg\n"
     "option forwardfor"},
    {cause::no_gateway,
     "Traefik",
     in_labels,
     "traefik.http.services.NAME.loadbalancer.server.port=8080"},
    {cause::no_gateway,
     "Apache",
     in_virtual_host,
     "ProxyPass / http://127.0.0.1:8080/ nocanon upgrade=websocket retry=0\n"
     "RequestHeader set X-Forwarded-Proto expr=%{REQUEST_SCHEME}\n"
     "RequestHeader unset X-Forwarded-For\n"
     "RequestHeader unset X-Forwarded-Host\n"
     "RequestHeader unset X-Forwarded-Prefix\n"
     "RequestHeader unset Forwarded"},

    // The second line is for another nginx in front of this one.
    {cause::buffering,
     "nginx",
     in_location,
     "proxy_buffering off;\nproxy_pass_header X-Accel-Buffering;"},
    {cause::buffering, "Caddy", in_reverse_proxy, "flush_interval -1"},
    {cause::buffering, "HAProxy", in_defaults, "option http-no-delay"},
    {cause::buffering, "Traefik", to_remove, "traefik.http.middlewares.NAME.buffering"},
    {cause::buffering, "Apache", in_proxy_pass, "flushpackets=on"},

    {cause::idle_cut, "nginx", in_location, "proxy_read_timeout 75s;"},
    {cause::idle_cut, "Caddy", in_reverse_proxy, "transport http {\n    read_timeout 75s\n}"},
    {cause::idle_cut,
     "HAProxy",
     in_defaults,
     "timeout client 75s\ntimeout server 75s\ntimeout tunnel 75s"},
    {cause::idle_cut,
     "Traefik",
     for_entry_point,
     "--entryPoints.NAME.transport.respondingTimeouts.writeTimeout=0"},
    {cause::idle_cut, "Apache", in_proxy_pass, "timeout=75"},

    {cause::compression, "nginx", in_location, "gzip off;"},
    {cause::compression,
     "Caddy",
     "in the site block, in place of encode",
     "@others not header Accept *text/event-stream*\nencode @others gzip"},
    {cause::compression,
     "HAProxy",
     in_backend,
     "compression type text/html text/css text/javascript application/json"},
    {cause::compression,
     "Traefik",
     in_labels,
     "traefik.http.middlewares.NAME.compress.excludedcontenttypes=text/event-stream"},
    {cause::compression,
     "Apache",
     in_virtual_host,
     "SetEnvIf Accept text/event-stream no-gzip no-brotli"},

    {cause::no_upgrade,
     "nginx",
     in_location,
     "proxy_http_version 1.1;\n"
     "proxy_set_header Upgrade $http_upgrade;\n"
     "proxy_set_header Connection \"upgrade\";"},
    {cause::no_upgrade, "Caddy", to_remove, "header_up -Upgrade"},
    {cause::no_upgrade, "HAProxy", to_remove, "http-request del-header Upgrade"},
    {cause::no_upgrade,
     "Traefik",
     to_remove,
     "traefik.http.middlewares.NAME.headers.customrequestheaders.Upgrade="},
    {cause::no_upgrade, "Apache", in_proxy_pass, "upgrade=websocket"},

    {cause::lost_header, "nginx", in_location, "proxy_set_header {detail} $http_{variable};"},
    {cause::lost_header, "Caddy", to_remove, "header_up -{detail}"},
    {cause::lost_header, "HAProxy", to_remove, "http-request del-header {detail}"},
    {cause::lost_header,
     "Traefik",
     to_remove,
     "traefik.http.middlewares.NAME.headers.customrequestheaders.{detail}="},
    {cause::lost_header, "Apache", to_remove, "RequestHeader unset {detail}"},

    {cause::lost_host, "nginx", in_location, "proxy_set_header Host $http_host;"},
    {cause::lost_host, "Caddy", in_reverse_proxy, "header_up Host {http.request.hostport}"},
    {cause::lost_host, "HAProxy", to_remove, "http-request set-header Host"},
    {cause::lost_host,
     "Traefik",
     in_labels,
     "traefik.http.services.NAME.loadbalancer.passhostheader=true"},
    {cause::lost_host, "Apache", in_virtual_host, "ProxyPreserveHost On"},

    {cause::body_limit, "nginx", in_location, "client_max_body_size {detail}m;"},
    {cause::body_limit, "Caddy", in_site, "request_body {\n    max_size {detail}MiB\n}"},
    {cause::body_limit, "HAProxy", to_remove, "http-request deny if { req.body_size gt ... }"},
    {cause::body_limit,
     "Traefik",
     to_remove,
     "traefik.http.middlewares.NAME.buffering.maxrequestbodybytes"},
    {cause::body_limit, "Apache", in_virtual_host, "LimitRequestBody 0"},

    // With a URI in proxy_pass, nginx forwards the decoded path. $request_uri is the original one.
    {cause::changed_path,
     "nginx",
     "in place of proxy_pass and any rewrite (no slash after the port)",
     "proxy_pass http://127.0.0.1:8080;"},
    {cause::changed_path, "Caddy", to_remove, "rewrite ..."},
    {cause::changed_path, "HAProxy", to_remove, "http-request set-path ...url_dec..."},
    {cause::changed_path, "Traefik", for_entry_point, allow_encoded_characters},
    {cause::changed_path, "Apache", in_virtual_host, "AllowEncodedSlashes NoDecode"},
    {cause::changed_path, "Apache", in_proxy_pass, "nocanon"},

    {cause::changed_prefixed_path,
     "nginx",
     "in the http block",
     "map $request_uri $streamld_uri { ~^{detail}(?<streamld_rest>/.*) $streamld_rest; }"},
    {cause::changed_prefixed_path,
     "nginx",
     "in the location, in place of proxy_pass and any rewrite",
     "proxy_pass http://127.0.0.1:8080$streamld_uri;"},
    {cause::changed_prefixed_path,
     "Caddy",
     "in the site block, in place of the rewrite and its handler",
     "handle_path {detail}/* {\n    reverse_proxy 127.0.0.1:8080\n}"},
    {cause::changed_prefixed_path,
     "HAProxy",
     "in the backend, in place of the rule that changes the path",
     "http-request replace-path ^{detail}(/.*) \\1"},
    {cause::changed_prefixed_path, "Traefik", for_entry_point, allow_encoded_characters},
    {cause::changed_prefixed_path, "Apache", in_virtual_host, "AllowEncodedSlashes NoDecode"},
    {cause::changed_prefixed_path, "Apache", in_proxy_pass, "nocanon"},

    {cause::no_http2, "nginx", "in the server block", "listen {detail} ssl http2;"},
    {cause::no_http2, "Caddy", to_remove, "protocols h1"},
    {cause::no_http2,
     "HAProxy",
     "in the frontend, with your certificate",
     "bind :{detail} ssl crt certificate.pem alpn h2,http/1.1"},
    {cause::no_http2, "Traefik", to_remove, "alpnProtocols, in the options of tls"},
    {cause::no_http2, "Apache", "in the VirtualHost, after a2enmod http2", "Protocols h2 http/1.1"},
};

std::string as_variable(std::string name) {
    name = lower_case(name);
    boost::replace_all(name, "-", "_");
    return name;
}

} // namespace

std::vector<cure> cures_of(cause why, std::string_view proxy, const std::string& detail) {
    std::vector<cure> cures;
    for (const remedy& one : remedies) {
        if (one.against != why || (!proxy.empty() && one.program != proxy)) continue;
        std::string lines{one.lines};
        boost::replace_all(lines, "{detail}", detail);
        boost::replace_all(lines, "{variable}", as_variable(detail));
        cures.push_back({one.program, one.place, std::move(lines)});
    }
    return cures;
}

std::string_view proxy_named_in(std::string_view server, std::string_view via) {
    const std::string named = lower_case(server) + ' ' + lower_case(via);
    for (const auto& [mark, proxy] :
         {std::pair{"nginx", "nginx"},
          std::pair{"openresty", "nginx"},
          std::pair{"caddy", "Caddy"},
          std::pair{"haproxy", "HAProxy"},
          std::pair{"apache", "Apache"},
          std::pair{"traefik", "Traefik"}})
        if (named.find(mark) != std::string::npos) return proxy;
    return {};
}

} // namespace streamld::app::doctor
