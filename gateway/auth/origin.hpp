#pragma once
// The guard of an open server: which Host a request may name (DNS rebinding) and which Origin a
// browser may come from. One list serves CORS and WebSocket handshakes. Pure functions; any thread.

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace streamld::auth {

/// The URL with its host's name as browsers send it: `bücher.example` is `xn--bcher-kva.example`
/// there. Empty if it cannot be the name of a host.
[[nodiscard]] std::optional<std::string> to_ascii_url(std::string_view url);

/// May it stand in --allow-origin? `https://app.example:8443`, `https://*.example` for every name
/// below that one, `http://localhost:*` for every port, an app's or an extension's origin such as
/// `capacitor://localhost`, `null`, or `*` for all but `null`. One slash at the end does no harm.
[[nodiscard]] bool is_origin_rule(std::string_view text);

/// The host of a URL or of `host[:port]`, in lower case and without a final dot. Empty if invalid.
[[nodiscard]] std::string host_name(std::string_view url_or_authority);

/// True if host_name() is a loopback address, `localhost`, or a name below that one.
[[nodiscard]] bool is_local_url(std::string_view url);

/// All of it is ASCII.
struct access_rules {
    const std::string& public_url;                   // --public-url; may be empty.
    const std::vector<std::string>& allowed_origins; // --allow-origin
    bool is_loopback = true;                         // Of the address that is listened on.
};

/// localhost, 127.0.0.1, [::1] or the public URL's host, with any port. No Host passes: no browser
/// leaves it out. Beyond loopback other machines' names for this one pass too: addresses and names
/// without a dot, and any name where no public URL says which is the right one.
[[nodiscard]] bool is_host_allowed(std::optional<std::string_view> host, const access_rules& rules);

/// Calls is_host_allowed() only if its inputs differ from the last allowed ones. Single thread.
class host_memo {
public:
    [[nodiscard]] bool is_allowed(std::string_view host, const access_rules& rules) {
        if (host == host_ && rules.public_url == public_url_ && rules.is_loopback == is_loopback_)
            return true;
        if (!is_host_allowed(host, rules)) return false;
        host_.clear(); // All rules allow an empty host, so an exception leaves a valid state.
        public_url_ = rules.public_url;
        is_loopback_ = rules.is_loopback;
        host_ = host;
        return true;
    }

private:
    std::string host_;
    std::string public_url_;
    bool is_loopback_ = true;
};

enum class origin_verdict {
    absent,      // No browser, or a plain same-origin GET.
    same_origin, // The page came from this server: Host's or the public URL's.
    listed,      // Another site that was allowed: it gets the CORS headers.
    refused,
};

[[nodiscard]] origin_verdict judge_origin(
    std::optional<std::string_view> origin,
    std::optional<std::string_view> host,
    const access_rules& rules
);

using header_list = std::vector<std::pair<std::string, std::string>>;

/// What every answer to a listed origin carries.
[[nodiscard]] header_list cors_headers(std::string_view origin, const access_rules& rules);

/// What a browser asks in a preflight (Fetch, 3.2.2), besides the method.
struct preflight {
    std::string_view headers;              // Access-Control-Request-Headers
    bool asks_for_private_network = false; // Access-Control-Request-Private-Network
};

/// What a preflight's answer carries besides: whatever is asked for. The request itself is judged
/// when it comes, and the page can read why it was refused.
[[nodiscard]] header_list preflight_headers(const preflight& asked);

} // namespace streamld::auth
