// GET /, /assets/{file}, /examples/{file} and the modules in /streamld/: what browsers load.

#include "api/site/site.hpp"

#include "api/exchange/conditions.hpp"
#include "api/exchange/handlers.hpp"
#include "api/http/headers.hpp"
#include "api/http/negotiation.hpp"
#include "api/http/problem.hpp"
#include "base/percent_encoding.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace streamld::api {

namespace {

constexpr std::string_view page_policy =
    "default-src 'self'; img-src 'self' data:; object-src 'none'; base-uri 'none'; "
    "form-action 'none'; frame-ancestors 'none'";

/// An example is one file to copy, so its script stands in it.
constexpr std::string_view example_policy =
    "default-src 'self'; script-src 'self' 'unsafe-inline'; object-src 'none'; base-uri 'none'; "
    "form-action 'none'; frame-ancestors 'none'";

constexpr std::pair<std::string_view, std::string_view> content_types[] = {
    {".html", "text/html; charset=utf-8"},
    {".js", "text/javascript; charset=utf-8"},
    {".mjs", "text/javascript; charset=utf-8"},
    {".css", "text/css; charset=utf-8"},
    {".svg", "image/svg+xml"},
    {".map", "application/json"},
    {".tgz", "application/gzip"},
};

std::string file_type_of(std::string_view name) {
    for (const auto& [ending, type] : content_types)
        if (name.ends_with(ending)) return std::string(type);
    return "application/octet-stream";
}

/// In the form that the client takes; 304 without bytes if it has them already.
net::response answer_with(const site_file& file, const exchange& request) {
    const auto preference = negotiate_gzip(joined_header(request.request(), "Accept-Encoding"));
    const bool is_gzipped = !file.gzipped.empty() && preference != gzip_preference::none;
    const auto tag = '"' + std::string(file.hash) + (is_gzipped ? "-gzip\"" : "\"");
    const bool is_known = is_known_to_client(request.request(), tag);

    net::response answer(is_known ? 304 : 200);
    answer.set("ETag", tag);
    if (!file.gzipped.empty()) answer.set("Vary", "Accept-Encoding");
    if (is_known) return answer;
    answer.set("Content-Type", file_type_of(file.name));
    answer.set("X-Content-Type-Options", "nosniff");
    if (is_gzipped) answer.set("Content-Encoding", "gzip");
    answer.is_exact = true;
    answer.body = is_gzipped ? file.gzipped : file.bytes;
    return answer;
}

} // namespace

const site_file* find_site_file(std::string_view name) noexcept {
    const auto files = site_files();
    const auto found = std::ranges::find(files, name, &site_file::name);
    return found == files.end() ? nullptr : &*found;
}

answer_t show_front_page(exchange& request) {
    const auto* file = find_site_file("index.html");
    auto answer =
        file == nullptr ? plain_front_page(request.host_url()) : answer_with(*file, request);
    for (const auto link : description_links)
        answer.set("Link", link);
    if (file == nullptr) co_return answer;
    answer.set("Cache-Control", "no-cache");
    answer.set("Content-Security-Policy", std::string(page_policy));
    answer.set("Referrer-Policy", "no-referrer");
    co_return answer;
}

answer_t get_asset(exchange& request) {
    const auto* file = find_site_file("assets/" + request.names[0]);
    if (file == nullptr) throw problem(kind::unknown_path, "there is no file with this name");
    auto answer = answer_with(*file, request);
    answer.set("Cache-Control", "public, max-age=31536000, immutable"); // Its name has its hash.
    co_return answer;
}

answer_t get_example(exchange& request) {
    const auto* file = find_site_file("examples/" + request.names[0]);
    if (file == nullptr) throw problem(kind::unknown_path, "there is no example with this name");
    auto answer = answer_with(*file, request);
    answer.set("Cache-Control", "no-cache");
    answer.set("Content-Security-Policy", std::string(example_policy));
    answer.set("Referrer-Policy", "no-referrer");
    co_return answer;
}

answer_t get_module(exchange& request) {
    // The path has matched a route, so its encoding is valid.
    const auto path = percent_decode(request.request().path, false).value_or("");
    const auto* file = find_site_file(path.substr(path.rfind('/') + 1));
    if (file == nullptr)
        throw problem(
            kind::unknown_path,
            "this gateway was built without npm, so it does not include the dashboard or the "
            "browser client"
        );
    auto answer = answer_with(*file, request);
    answer.set("Cache-Control", "no-cache");
    co_return answer;
}

} // namespace streamld::api
