#include "store/open/open_store.hpp"

#include "store/postgres/postgres_engine.hpp"
#include "store/postgres/schema/schema.hpp"
#include "store/sqlite/schema/schema.hpp"
#include "store/sqlite/sqlite_engine.hpp"

#include <algorithm>
#include <string_view>

namespace streamld::store {

namespace {

/// What stands before `://`, or before the first colon where it reads like a scheme; a path with a
/// colon is written behind `sqlite:`.
std::string_view scheme_of(std::string_view url) {
    const auto authority = url.find("://");
    if (authority != std::string_view::npos) return url.substr(0, authority);
    const auto colon = url.find(':');
    if (colon == std::string_view::npos) return {};
    const auto scheme = url.substr(0, colon);
    const bool is_word =
        scheme.find_first_not_of("abcdefghijklmnopqrstuvwxyz") == std::string_view::npos;
    return is_word ? scheme : std::string_view{};
}

bool is_postgres_scheme(std::string_view scheme) {
    return scheme == "postgres" || scheme == "postgresql";
}

/// Where the password in front of the hosts ends. Its own @ / ? should be written %40 %2F %3F, but
/// one that is wrong must not be shown either.
std::size_t end_of_login(const std::string& url, std::size_t hosts) {
    const auto at = url.rfind('@', url.find('?', hosts));
    if (at != std::string::npos && at > hosts) return at;
    const auto colon = url.find(':', hosts);
    if (colon == std::string::npos) return at;
    const auto port_end = std::min(url.find_first_not_of("0123456789", colon + 1), url.size());
    const bool is_port = port_end == url.size() || url[port_end] == '/' || url[port_end] == '?' ||
                         url[port_end] == ',';
    return is_port ? at : url.rfind('@');
}

/// The value behind a setting's `=`: up to the next one, quoted or not.
std::size_t end_of_value(const std::string& text, std::size_t begin) {
    if (begin >= text.size() || text[begin] != '\'')
        return std::min(text.find_first_of("& \t\n", begin), text.size());
    for (std::size_t i = begin + 1; i < text.size(); ++i) {
        if (text[i] == '\'') return i + 1;
        if (text[i] == '\\') ++i;
    }
    return text.size();
}

} // namespace

std::string sqlite_path(std::string_view url) {
    if (url.starts_with("sqlite://")) {
        url.remove_prefix(9);
    } else if (url.starts_with("sqlite:")) {
        url.remove_prefix(7);
    }
    return std::string(url);
}

bool is_postgres_url(const std::string& url) noexcept {
    return is_postgres_scheme(scheme_of(url)) || postgres::is_keyword_list(url);
}

std::string printable_store_url(const std::string& url) {
    std::string shown = url;
    // user:password@ in front of the hosts.
    const auto authority = shown.find("://");
    if (authority != std::string::npos) {
        const auto hosts = authority + 3;
        const auto at = end_of_login(shown, hosts);
        const auto colon = shown.find(':', hosts);
        if (at != std::string::npos && at > hosts && colon < at)
            shown.replace(colon + 1, at - colon - 1, "***");
    }
    if (authority == std::string::npos && !is_postgres_url(url)) return shown;
    // ...password=..., sslpassword=... among the settings.
    constexpr std::string_view setting = "password";
    for (auto found = shown.find(setting); found != std::string::npos;
         found = shown.find(setting, found + setting.size())) {
        const auto equals = shown.find_first_not_of(" \t", found + setting.size());
        if (equals == std::string::npos || shown[equals] != '=') continue;
        const auto begin = std::min(shown.find_first_not_of(" \t", equals + 1), shown.size());
        shown.replace(begin, end_of_value(shown, begin) - begin, "***");
    }
    return shown;
}

std::string fault_of_store_url(const std::string& url) {
    if (is_postgres_url(url)) return postgres::fault_of_url(url);
    const auto scheme = scheme_of(url);
    const auto driver = scheme.find('+');
    if (driver != std::string_view::npos && is_postgres_scheme(scheme.substr(0, driver)))
        return "the store URL specifies a driver, which streamld does not use: write "
               "postgresql://... without the " +
               std::string(scheme.substr(driver));
    const std::string path = sqlite_path(url);
    const bool is_file =
        !path.empty() && path != ":memory:" && path.find('\0') == std::string::npos;
    if (!is_file || (!scheme.empty() && scheme != "sqlite"))
        return "the store must be sqlite:<path> or postgres://...";
    return {};
}

std::unique_ptr<backend>
open_engine(const std::string& url, const open_options& options, store_observer* observer) {
    const std::string fault = fault_of_store_url(url);
    if (!fault.empty()) throw error(errc::foreign, fault);
    store_observer& target = observer != nullptr ? *observer : null_observer;
    if (is_postgres_url(url)) return postgres::open_postgres_engine(url, options, target);
    return sqlite::open_sqlite_engine(sqlite_path(url), options, target);
}

std::string sqlite_version() {
    return sqlite::library_version();
}

std::string schema_text(std::string_view engine, schema_part part) {
    if (engine == "sqlite") return sqlite::schema_script();
    if (engine == "postgres" && part == schema_part::additions) return postgres::additions_script();
    if (engine == "postgres") return postgres::schema_script(part == schema_part::tables_and_roles);
    return {};
}

} // namespace streamld::store
