#include "api/read/stream_name.hpp"

#include "api/http/problem.hpp"
#include "base/ascii.hpp"
#include "base/percent_encoding.hpp"
#include "base/split.hpp"
#include "store/event.hpp"

namespace streamld::api {

namespace {

/// The text after `http://`, `https://`, `ws://` or `wss://`.
std::optional<std::string_view> after_scheme(std::string_view url) noexcept {
    const auto scheme = split_url(url).value_or(url_parts{}).scheme;
    for (const std::string_view known : {"http", "https", "ws", "wss"})
        if (equals_ignoring_case(scheme, known)) return url.substr(scheme.size() + 3);
    return std::nullopt;
}

/// The last segment of `<base>/streams/<segment>`, still encoded.
std::optional<std::string_view>
segment_under(std::string_view text, std::string_view base) noexcept {
    constexpr std::string_view folder = "/streams/";
    if (base.empty() || text.size() <= base.size() + folder.size()) return std::nullopt;
    if (!equals_ignoring_case(text.substr(0, base.size()), base)) return std::nullopt;
    text.remove_prefix(base.size());
    if (!text.starts_with(folder)) return std::nullopt;
    text.remove_prefix(folder.size());
    return text.find_first_of("/?#") == std::string_view::npos ? std::optional{text} : std::nullopt;
}

} // namespace

std::string
resolve_stream_name(std::string_view text, std::string_view host, std::string_view public_url) {
    std::string name(text);
    if (const auto rest = after_scheme(text)) {
        auto segment = segment_under(*rest, host);
        if (!segment)
            segment = segment_under(*rest, after_scheme(public_url).value_or(std::string_view{}));
        if (segment) {
            auto decoded = percent_decode(*segment, false);
            if (!decoded)
                throw problem(kind::invalid_name, "the stream URL has invalid percent-encoding");
            name = std::move(*decoded);
        }
    }
    if (!store::is_valid_name(name))
        throw problem(
            kind::invalid_name,
            "a stream name must be 1 to 512 bytes of UTF-8 without control characters"
        );
    return name;
}

} // namespace streamld::api
