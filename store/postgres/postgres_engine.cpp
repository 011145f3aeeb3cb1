#include "store/postgres/postgres_engine.hpp"

#include "store/common/json_text.hpp"
#include "store/common/refusals.hpp"
#include "store/common/validation.hpp"
#include "store/postgres/append/amendment.hpp"
#include "store/postgres/capture/state.hpp"
#include "store/postgres/consumer_table.hpp"
#include "store/postgres/engine_core.hpp"
#include "store/postgres/pattern_consumers.hpp"
#include "store/postgres/read/event_table.hpp"
#include "store/postgres/read/latest_finder.hpp"
#include "store/postgres/read/start_finder.hpp"
#include "store/postgres/retention/expiry_table.hpp"
#include "store/postgres/retention/inspection.hpp"
#include "store/postgres/retention/retention_batch.hpp"
#include "store/postgres/rule_tables.hpp"
#include "store/postgres/schema/schema.hpp"
#include "store/postgres/stream_table.hpp"
#include "store/postgres/write_transaction.hpp"

namespace streamld::store::postgres {

namespace {

using boost::asio::awaitable;

/// A view of the engine whose reads have one priority. It passes each operation to its part.
class postgres_engine final : public backend {
public:
    postgres_engine(std::shared_ptr<engine_core> core, std::string secret, read_priority priority)
        : core_(std::move(core)), secret_(std::move(secret)),
          lane_(core_->loop, core_->connections, core_->incidents, priority) {
        if (core_->is_read_only())
            lane_.make_read_only([this] { core_->restores.require_no_loss(); });
        if (priority != read_priority::history) return;
        live_ = std::make_unique<postgres_engine>(core_, secret_, read_priority::live);
        service_ = std::make_unique<postgres_engine>(core_, secret_, read_priority::service);
        live_->owner_ = service_->owner_ = this;
    }

    ~postgres_engine() override { core_->stop(); }

    [[nodiscard]] backend& with_priority(read_priority priority) noexcept override {
        if (priority == read_priority::history) return *owner_;
        return priority == read_priority::live ? *owner_->live_ : *owner_->service_;
    }

    awaitable<append_outcome> append(append_request request, deadline_t deadline) override {
        lane_.require_writable();
        checked_append publish = check_append(std::move(request));
        try {
            co_return co_await core_->appends.append(std::move(publish), deadline);
        } catch (const error& failure) {
            // A locked stream has its own incident.
            if (is_store_failure(failure) &&
                classify(failure).cause() != failure_cause::stream_locked)
                core_->incidents.note_failure({work_kind::write}, failure);
            throw;
        }
    }

    awaitable<event_page> read(read_request request, deadline_t deadline) override {
        std::vector<read_request> single(1, request);
        auto pages = co_await read_many(std::move(single), request.bytes_max, deadline);
        co_return std::move(pages.at(0));
    }

    awaitable<std::vector<event_page>> read_many(
        std::vector<read_request> requests, std::size_t bytes_max, deadline_t deadline
    ) override {
        for (const read_request& request : requests)
            require_valid(request);
        if (requests.empty()) return no_pages();
        return lane_.run_read<&read_pages>(
            deadline, std::ref(core_->restores), std::move(requests), bytes_max
        );
    }

    awaitable<latest_offsets> find_latest(latest_request request, deadline_t deadline) override {
        require_valid(request);
        return lane_.run_read<&postgres::find_latest>(deadline, std::move(request));
    }

    awaitable<journal_page> read_journal(journal_request request, deadline_t deadline) override {
        auto work = [this, request = std::move(request), deadline] {
            return request.wants_events ? core_->journal.follow(lane_, request, deadline)
                                        : core_->journal.read(lane_, request, deadline);
        };
        return core_->loop.run<journal_page>(std::move(work));
    }

    awaitable<std::vector<journal_page>>
    read_journal_pages(std::vector<journal_request> requests, deadline_t deadline) override {
        auto work = [this, requests = std::move(requests), deadline] {
            return core_->journal.read_pages(lane_, requests, deadline);
        };
        return core_->loop.run<std::vector<journal_page>>(std::move(work));
    }

    awaitable<std::optional<recorded_publish>>
    find_publish(std::string stream, std::string key, deadline_t deadline) override {
        return lane_.run_read<&postgres::find_publish>(deadline, std::move(stream), std::move(key));
    }

    awaitable<std::optional<stream_info>> info(std::string stream, deadline_t deadline) override {
        return lane_.run_read<&find_stream>(deadline, std::move(stream));
    }

    awaitable<position>
    locate(std::string stream, start_point start, std::string key, deadline_t deadline) override {
        require_valid(start);
        return lane_.run_read<&locate_start>(
            deadline, std::move(stream), std::move(start), std::move(key)
        );
    }

    awaitable<std::vector<found_moments>> find_moments(
        std::vector<std::string> streams, std::vector<std::int64_t> moments, deadline_t deadline
    ) override {
        return lane_.run_read<&postgres::find_moments>(
            deadline, std::move(streams), std::move(moments)
        );
    }

    awaitable<std::vector<stream_info>> streams(
        std::string prefix, std::string after, std::size_t limit, deadline_t deadline
    ) override {
        // The server would reject such a prefix, which no name has.
        if (!is_plain_utf8(prefix)) co_return std::vector<stream_info>();
        if (!is_plain_utf8(after)) throw error(errc::invalid_name, "the name is not UTF-8");
        co_return co_await lane_.run_read<&list_streams>(
            deadline, std::move(prefix), std::move(after), limit
        );
    }

    awaitable<std::vector<stream_info>>
    named_streams(std::vector<std::string> names, deadline_t deadline) override {
        return lane_.run_read<&find_named_streams>(deadline, std::move(names));
    }

    awaitable<bool> lacks_captured_rows(std::string capture, deadline_t deadline) override {
        return lane_.run_read<&postgres::lacks_captured_rows>(deadline, std::move(capture));
    }

    awaitable<std::vector<offset_t>>
    deleted_heads(std::vector<std::string> names, deadline_t deadline) override {
        return lane_.run_read<&find_deleted_heads>(deadline, std::move(names));
    }

    awaitable<created_stream> create(std::string stream, deadline_t deadline) override {
        return lane_.run_write<&create_stream>(deadline, std::move(stream));
    }

    awaitable<trim_outcome> trim(trim_request request, deadline_t deadline) override {
        require_valid(request);
        return lane_.run_write<&trim_stream>(deadline, hooks(), std::move(request));
    }

    awaitable<stream_info> delete_stream(delete_request request, deadline_t deadline) override {
        require_valid(request);
        return lane_.run_write<&postgres::delete_stream>(deadline, hooks(), std::move(request));
    }

    awaitable<std::vector<retention_rule>>
    rules(bool of_prefixes, std::string from, std::size_t limit, deadline_t deadline) override {
        retention_scope first{std::move(from), of_prefixes};
        return lane_.run_read<&list_rules>(deadline, std::move(first), limit);
    }

    awaitable<std::vector<retention_state>>
    inspect(std::vector<ruled_stream> streams, std::int64_t now, deadline_t deadline) override {
        return lane_.run_read<&inspect_streams>(deadline, std::move(streams), now);
    }

    awaitable<size_lists>
    read_sizes(std::vector<size_request> ranges, deadline_t deadline) override {
        return lane_.run_read<&read_size_lists>(deadline, std::move(ranges));
    }

    awaitable<lifetime_lists>
    read_lifetimes(std::vector<lifetime_request> ranges, deadline_t deadline) override {
        return lane_.run_read<&read_lifetime_lists>(deadline, std::move(ranges));
    }

    awaitable<std::vector<retention_result>>
    apply(std::vector<retention_action> batch, lock_policy locks, deadline_t deadline) override {
        return lane_.run_write<&apply_retention>(deadline, hooks(), std::move(batch), locks);
    }

    awaitable<void> protect(std::string stream, deadline_t deadline) override {
        return run_update(protect_stream_query(stream), deadline);
    }

    awaitable<std::vector<std::string>> protected_streams(deadline_t deadline) override {
        return lane_.run_read<&list_protected_streams>(deadline);
    }

    awaitable<bool> claim_leadership(leader_claim claim, deadline_t deadline) override {
        return lane_.run_write<&claim_retention_lease>(deadline, hooks(), std::move(claim));
    }

    awaitable<std::vector<std::string>> leader_reports(deadline_t deadline) override {
        return lane_.run_read<&list_leader_reports>(deadline);
    }

    awaitable<void> set_rule(retention_rule rule, deadline_t deadline) override {
        require_valid(rule);
        return run_update(set_rule_query(rule), deadline);
    }

    awaitable<void> remove_rule(retention_scope scope, deadline_t deadline) override {
        require_valid(scope);
        return run_update(remove_rule_query(scope), deadline);
    }

    awaitable<std::optional<schema_rules>>
    schemas(schema_request request, deadline_t deadline) override {
        if (request.scope) return lane_.run_read<&read_schema_of>(deadline, *request.scope);
        return lane_.run_read<&read_schemas>(deadline, request.known_version);
    }

    awaitable<void> set_schema(schema_rule rule, deadline_t deadline) override {
        require_valid(rule);
        return run_update(set_schema_query(rule), deadline);
    }

    awaitable<void> remove_schema(retention_scope scope, deadline_t deadline) override {
        require_valid(scope);
        return run_update(remove_schema_query(scope), deadline);
    }

    awaitable<described_stream>
    describe(std::string stream, std::vector<std::string> names, deadline_t deadline) override {
        return lane_.run_read<&describe_stream>(deadline, std::move(stream), std::move(names));
    }

    awaitable<stream_info> amend(amend_request request, deadline_t deadline) override {
        require_valid(request);
        return lane_.run_write<&amend_stream>(deadline, hooks(), std::move(request));
    }

    awaitable<save_outcome> save_offset(
        std::string stream,
        std::string consumer,
        offset_t offset,
        deadline_t deadline,
        std::string epoch
    ) override {
        return lane_.run_write<&postgres::save_offset>(
            deadline,
            std::move(stream),
            consumer_offset{std::move(consumer), offset},
            std::move(epoch)
        );
    }

    awaitable<void>
    rewind_consumer(std::string stream, consumer_offset wanted, deadline_t deadline) override {
        co_await lane_.run_write<&postgres::rewind_consumer>(
            deadline, std::move(stream), std::move(wanted)
        );
    }

    awaitable<offset_t>
    get_offset(std::string stream, std::string consumer, deadline_t deadline) override {
        return lane_.run_read<&read_saved_offset>(deadline, std::move(stream), std::move(consumer));
    }

    awaitable<std::vector<consumer_offset>>
    consumers(std::string stream, deadline_t deadline) override {
        return lane_.run_read<&list_consumers>(deadline, std::move(stream));
    }

    awaitable<std::vector<consumer_progress>>
    consumers_by_lag(std::size_t limit, deadline_t deadline) override {
        return lane_.run_read<&list_consumers_by_lag>(deadline, limit);
    }

    awaitable<void>
    forget_consumer(std::string stream, std::string consumer, deadline_t deadline) override {
        co_await lane_.run_write<&postgres::forget_consumer>(
            deadline, std::move(stream), std::move(consumer)
        );
    }

    awaitable<std::vector<pattern_consumer>> pattern_consumers(
        std::string pattern, std::string from, std::size_t limit, deadline_t deadline
    ) override {
        return lane_.run_read<&list_pattern_consumers>(
            deadline, std::move(pattern), std::move(from), limit
        );
    }

    awaitable<std::vector<pattern_consumer>> pattern_consumers_of(
        std::vector<std::string> names,
        pattern_consumer after,
        std::size_t limit,
        deadline_t deadline
    ) override {
        return lane_.run_read<&find_pattern_consumers>(
            deadline, std::move(names), std::move(after), limit
        );
    }

    awaitable<bool> save_pattern_consumer(
        pattern_consumer consumer, std::string expected, deadline_t deadline
    ) override {
        require_valid(consumer);
        return lane_.run_write<&postgres::save_pattern_consumer>(
            deadline, std::move(consumer), std::move(expected)
        );
    }

    awaitable<void> lease_stream(lease_request request, deadline_t deadline) override {
        require_valid(request);
        return run_update(lease_stream_query(request), deadline);
    }

    awaitable<void>
    renew_leases(std::vector<lease_request> requests, deadline_t deadline) override {
        for (const lease_request& request : requests)
            require_valid(request);
        return run_update(renew_leases_query(requests), deadline);
    }

    awaitable<expiry_outcome> expire_due(expiry_request request, deadline_t deadline) override {
        return lane_.run_write<&postgres::expire_due>(deadline, hooks(), request);
    }

    awaitable<bool> sync_capture(std::string stream, deadline_t deadline) override {
        auto work = [this, stream = std::move(stream), deadline] {
            return core_->captures.sync(lane_, stream, deadline);
        };
        return core_->loop.run<bool>(std::move(work));
    }

    awaitable<void>
    transaction(std::function<awaitable<void>(tx_handle&)> work, deadline_t deadline) override {
        lane_.require_writable();
        co_await core_->open_transactions.run(std::move(work), deadline);
    }

    awaitable<void> probe(deadline_t deadline) override {
        auto work = [this, deadline] { return core_->probe(lane_, deadline); };
        co_await core_->loop.run<nothing>(std::move(work));
    }

    [[nodiscard]] incident_list& incidents() noexcept override { return core_->incidents; }

    awaitable<diagnosis> check(work_item item, deadline_t deadline) override {
        auto work = [this, item = std::move(item), deadline] {
            return core_->checks.check(item, deadline);
        };
        return core_->loop.run<diagnosis>(std::move(work));
    }

    [[nodiscard]] engine_figures figures() const noexcept override { return core_->figures(); }

    [[nodiscard]] std::string secret() const override { return secret_; }

    awaitable<void> close() override { return core_->close(); }

private:
    static awaitable<std::vector<event_page>> no_pages() { co_return std::vector<event_page>(); }

    awaitable<void> run_update(query change, deadline_t deadline) {
        co_await lane_.run_write<&write_durably>(deadline, std::move(change));
    }

    [[nodiscard]] std::reference_wrapper<const commit_hooks> hooks() const { return core_->hooks; }

    const std::shared_ptr<engine_core> core_;
    const std::string secret_;
    caller_lane lane_;
    postgres_engine* owner_ = this; // The view for history, which owns the other two.
    std::unique_ptr<postgres_engine> live_;
    std::unique_ptr<postgres_engine> service_;
};

} // namespace

bool is_keyword_list(const std::string& text) noexcept {
    return dsn::is_keyword_list(text);
}

std::string fault_of_url(const std::string& url) {
    try {
        (void)dsn::parse(url);
        return {};
    } catch (const error& fault) {
        return fault.detail();
    }
}

std::unique_ptr<backend> open_postgres_engine(
    const std::string& url, const open_options& options, store_observer& observer
) {
    const dsn where = dsn::parse(url);
    // Connections to different standbys would see different states.
    if (options.postgres.is_read_only && where.hosts().size() > 1)
        throw error(
            errc::foreign,
            "--read-only requires a database URL with a single host; run one gateway per standby"
        );
    std::string secret = prepare_database(where, options, observer, [&](blocking_connection& db) {
        if (!has_functions(db)) throw db.refusal(errc::foreign, outdated_functions_message);
        report_captures(db, observer);
    });
    return std::make_unique<postgres_engine>(
        std::make_shared<engine_core>(where, options, observer),
        std::move(secret),
        read_priority::history
    );
}

} // namespace streamld::store::postgres
