// Where events are kept, and how the gateway works with that place.

#include "app/rule_text.hpp"
#include "app/settings/schema_file.hpp"
#include "app/settings/table.hpp"
#include "store/open_store.hpp"

#include <stdexcept>

namespace streamld::app {

namespace {

using std::chrono::milliseconds;

std::string read_store_url(const std::string& text, std::string& to) {
    to = text;
    const std::string fault = store::fault_of_store_url(text);
    return fault.empty() ? fault : "names no store: " + fault;
}

std::string read_listen_url(const std::string& text, std::string& to) {
    to = text;
    if (text.empty()) return {};
    if (!store::is_postgres_url(text)) return "begins with postgres://";
    const std::string fault = store::fault_of_store_url(text);
    return fault.empty() ? fault : "names no server: " + fault;
}

std::string read_retention(const std::string& text, std::vector<store::retention_rule>& to) {
    try {
        auto rule = parse_rule(text);
        for (const auto& earlier : to)
            if (earlier.scope == rule.scope)
                return "has two rules for " + scope_text(rule.scope) + "; join their limits with &";
        to.push_back(std::move(rule));
        return {};
    } catch (const std::invalid_argument& fault) {
        return std::string("is a rule such as orders.*?age=7d&count=1000: ") + fault.what();
    }
}

std::string read_schema_setting(const std::string& text, std::vector<schemas::schema_file>& to) {
    try {
        auto file = read_schema_file(text);
        for (const auto& earlier : to)
            if (earlier.rule.scope == file.rule.scope)
                return "has two schemas for " + scope_text(file.rule.scope) +
                       "; join them with allOf";
        to.push_back(std::move(file));
        return {};
    } catch (const std::invalid_argument& fault) {
        return std::string("is a rule such as orders.*?file=order.json&mode=count: ") +
               fault.what();
    }
}

setting with_password(setting row) {
    row.without_secrets = &store::printable_store_url;
    return row;
}

} // namespace

setting_group store_settings() {
    return {
        "store",
        {
            with_password(text_setting(
                "store",
                "sqlite:PATH or postgres://USER@HOST/DB",
                [](auto& all) -> auto& { return all.store_url; },
                &read_store_url
            )),
            duration_setting(
                "poll-interval",
                "how often to check for other programs' events by polling",
                {milliseconds{10}, milliseconds{60'000}},
                [](auto& all) -> auto& { return all.store.poll_interval; }
            ),
            with_password(text_setting(
                "postgres-listen-url",
                "direct Postgres URL for LISTEN, if --store is a PgBouncer",
                [](auto& all) -> auto& { return all.store.postgres.listen_url; },
                &read_listen_url
            )),
            on_off_setting(
                "postgres-notify",
                "on: notifications between gateways; off: polling only",
                [](auto& all) -> auto& { return all.store.postgres.notify; }
            ),
            number_setting(
                "postgres-connections",
                "connections for reads; about 8 more are for writes",
                {1, 1000},
                [](auto& all) -> auto& { return all.store.postgres.connections_max; }
            ),
            reloadable(list_setting(
                "retention",
                "what is kept, such as orders.*?age=7d&count=1000; repeatable",
                [](auto& all) -> auto& { return all.retention.rules; },
                &read_retention,
                &rule_text
            )),
            reloadable(on_off_setting(
                "apply-retention",
                "off: this gateway deletes nothing by any rule",
                [](auto& all) -> auto& { return all.retention.is_applied; }
            )),
            reloadable(list_setting(
                "schema",
                "a JSON Schema, such as orders.*?file=order.json; repeatable",
                [](auto& all) -> auto& { return all.schema_files; },
                &read_schema_setting,
                &schema_file_text
            )),
        }};
}

} // namespace streamld::app
