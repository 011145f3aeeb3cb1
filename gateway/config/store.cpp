// Where events are kept, and how the gateway works with that place.

#include "config/rule_text.hpp"
#include "config/schema_file.hpp"
#include "config/table.hpp"
#include "store/open/open_store.hpp"

#include <stdexcept>

namespace streamld::app {

namespace {

using std::chrono::milliseconds;

std::string read_store_url(const std::string& text, std::string& to) {
    to = text;
    const std::string fault = store::fault_of_store_url(text);
    return fault.empty() ? fault : "is not a valid store: " + fault;
}

std::string read_listen_url(const std::string& text, std::string& to) {
    to = text;
    if (text.empty()) return {};
    if (!store::is_postgres_url(text)) return "must start with postgres://";
    const std::string fault = store::fault_of_store_url(text);
    return fault.empty() ? fault : "is not a valid Postgres URL: " + fault;
}

std::string read_retention(const std::string& text, std::vector<store::retention_rule>& to) {
    try {
        auto rule = parse_rule(text);
        for (const auto& earlier : to)
            if (earlier.scope == rule.scope)
                return "has two rules for " + scope_text(rule.scope) +
                       "; combine their limits in one rule with &";
        to.push_back(std::move(rule));
        return {};
    } catch (const std::invalid_argument& fault) {
        return std::string("must be a rule such as orders.*?age=7d&count=1000: ") + fault.what();
    }
}

std::string read_schema_setting(const std::string& text, std::vector<schemas::schema_file>& to) {
    try {
        auto file = read_schema_file(text);
        for (const auto& earlier : to)
            if (earlier.rule.scope == file.rule.scope)
                return "has two schemas for " + scope_text(file.rule.scope) +
                       "; combine them in one schema with allOf";
        to.push_back(std::move(file));
        return {};
    } catch (const std::invalid_argument& fault) {
        return std::string("must be a rule such as orders.*?file=order.json&mode=count: ") +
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
                {"store", "STORE"},
                "Database that stores the events: sqlite:PATH, postgres://USER@HOST/DB, or a libpq "
                "connection string such as 'host=db.example dbname=events'. A relative PATH is "
                "resolved from the working directory.",
                [](auto& all) -> auto& { return all.store_url; },
                &read_store_url
            )),
            on_off_setting(
                "migrate",
                "Whether the gateway migrates a store in an older storage format when it starts, "
                "provided that no other gateway can be using the store. With `off`, the gateway "
                "exits instead, and never updates Postgres functions. See "
                "docs/operations/upgrade.md.",
                [](auto& all) -> auto& { return all.store.may_migrate; }
            ),
            on_off_setting(
                "capture-repair",
                "Whether the gateway reinstalls the triggers of a captured table after a "
                "migration, "
                "and repairs its stream. With `off`, a stale capture stays stale until you run "
                "`streamld capture` again.",
                [](auto& all) -> auto& { return all.repairs_captures; }
            ),
            duration_setting(
                "poll-interval",
                "How often the gateway polls the store for events that other processes have "
                "published. Polling is a fallback: the gateway normally learns of these events "
                "immediately. With --read-only, it relies on polling, and the default is 50ms.",
                {milliseconds{10}, milliseconds{60'000}},
                [](auto& all) -> auto& { return all.store.poll_interval; }
            ),
            with_password(text_setting(
                {"postgres-listen-url", "URL"},
                "Direct Postgres URL for the connection that runs LISTEN. Set it if --store points "
                "to a transaction pooler such as PgBouncer. If not set, the gateway uses the URL "
                "of --store.",
                [](auto& all) -> auto& { return all.store.postgres.listen_url; },
                &read_listen_url
            )),
            on_off_setting(
                "postgres-notify",
                "Whether the gateway uses LISTEN and NOTIFY to learn of new events on Postgres. "
                "With `off`, events from other processes are delayed by up to --poll-interval.",
                [](auto& all) -> auto& { return all.store.postgres.notify; }
            ),
            number_setting(
                "postgres-connections",
                "Maximum number of Postgres connections that read history at the same time. The "
                "gateway opens up to 10 more for live events, writes and notifications.",
                {1, 1000},
                [](auto& all) -> auto& { return all.store.postgres.connections_max; }
            ),
            reloadable(list_setting(
                {"retention", "RULE"},
                "Retention rule for a stream or a name prefix, such as orders.*?age=7d&count=1000. "
                "The gateway applies these rules in addition to the rules saved in the store. See "
                "docs/operations/retention.md.",
                [](auto& all) -> auto& { return all.retention.rules; },
                &read_retention,
                &rule_text
            )),
            reloadable(on_off_setting(
                "apply-retention",
                "Whether this gateway deletes events and streams according to retention rules. "
                "With `off`, it applies neither the rules in its settings nor the rules saved in "
                "the store. It also leaves expired keys and abandoned streams to other gateways.",
                [](auto& all) -> auto& { return all.retention.is_applied; }
            )),
            duration_setting(
                "abandon-timeout",
                "How long a broken streaming publish with `close=true` can be resumed before its "
                "stream is closed as abandoned. The `untilDisconnect` keys of a lost connection "
                "also expire within this time. After an outage, writers get this long to return.",
                {std::chrono::seconds{1}, std::chrono::hours{1}},
                [](auto& all) -> auto& { return all.retention.abandon_timeout; }
            ),
            reloadable(list_setting(
                {"schema", "RULE"},
                "JSON Schema that validates the events of a stream or a name prefix, such as "
                "orders.*?file=order.json. Append &mode=count to count invalid events instead of "
                "rejecting them. A reload reads the schema file again. See "
                "docs/reference/json-schema.md.",
                [](auto& all) -> auto& { return all.schema_files; },
                &read_schema_setting,
                &schema_file_text
            )),
        }};
}

} // namespace streamld::app
