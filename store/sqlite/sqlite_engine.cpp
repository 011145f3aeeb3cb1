#include "store/sqlite/sqlite_engine.hpp"

#include "store/common/closer.hpp"
#include "store/common/validation.hpp"
#include "store/sqlite/append/consumer_offsets.hpp"
#include "store/sqlite/append/publish.hpp"
#include "store/sqlite/append/transaction.hpp"
#include "store/sqlite/consumer_table.hpp"
#include "store/sqlite/file/checkpointer.hpp"
#include "store/sqlite/pattern_consumers.hpp"
#include "store/sqlite/read/journal_table.hpp"
#include "store/sqlite/read/reader.hpp"
#include "store/sqlite/retention/expiry_table.hpp"
#include "store/sqlite/retention/inspection.hpp"
#include "store/sqlite/retention/retention_batch.hpp"
#include "store/sqlite/rule_tables.hpp"
#include "store/sqlite/schema/prepare_database.hpp"
#include "store/sqlite/watch/restore_marker.hpp"
#include "store/sqlite/watch/watcher.hpp"
#include "store/sqlite/writer.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <utility>

namespace streamld::store::sqlite {

namespace {

using boost::asio::awaitable;

constexpr std::size_t waiting_reads_max = 65536;

std::vector<std::unique_ptr<reader>> make_readers(engine_services& engine, std::size_t count) {
    std::vector<std::unique_ptr<reader>> readers;
    for (std::size_t i = 0; i < std::max<std::size_t>(count, 1); ++i)
        readers.push_back(std::make_unique<reader>(engine.settings, engine.files, engine.incidents)
        );
    return readers;
}

/// Calls an operation of `owner`, or a function that takes its connection.
template <auto Operation, class Owner, class... Arguments>
auto call_operation(Owner& owner, const Arguments&... arguments) {
    if constexpr (std::is_invocable_v<decltype(Operation), Owner&, const Arguments&...>)
        return std::invoke(Operation, owner, arguments...);
    else
        return Operation(owner.database(), arguments...);
}

// The members' order is the order of construction; close() ends them the other way round.
class sqlite_engine final : public backend {
public:
    sqlite_engine(const std::string& path, const open_options& options, store_observer& observer)
        : observer_(observer), settings_(prepare_database(path, options)), files_(settings_),
          space_(settings_.path, incidents_), marker_(services_, options.checks_restore_marker),
          watcher_(services_, options.poll_interval),
          checkpointer_(settings_, options.wal_bytes_max, incidents_, files_, space_),
          writer_(services_, options, signals()),
          readers_(make_readers(services_, options.readers), waiting_reads_max) {
        if (!settings_.schema_note.empty()) observer_.trouble({}, settings_.schema_note);
        watcher_.start([this] { writer_.request_turn(); });
    }

    ~sqlite_engine() override { stop(); }

    [[nodiscard]] backend& with_priority(read_priority /*priority*/) noexcept override {
        return *this;
    }

    [[gnu::flatten]] awaitable<append_outcome>
    append(append_request request, deadline_t deadline) override {
        if (space_.is_spent()) require_space();
        return writer_.append(check_append(std::move(request)), deadline);
    }

    awaitable<event_page> read(read_request request, deadline_t deadline) override {
        require_valid(request);
        return run_read<&reader::read>(deadline, std::move(request));
    }

    awaitable<std::optional<stream_info>> info(std::string stream, deadline_t deadline) override {
        return run_read<&reader::info>(deadline, std::move(stream));
    }

    awaitable<position>
    locate(std::string stream, start_point start, std::string key, deadline_t deadline) override {
        require_valid(start);
        return run_read<&reader::locate>(
            deadline, std::move(stream), std::move(start), std::move(key)
        );
    }

    awaitable<std::vector<found_moments>> find_moments(
        std::vector<std::string> streams, std::vector<std::int64_t> moments, deadline_t deadline
    ) override {
        return run_read<&reader::find_moments>(deadline, std::move(streams), std::move(moments));
    }

    awaitable<std::vector<stream_info>> streams(
        std::string prefix, std::string after, std::size_t limit, deadline_t deadline
    ) override {
        return run_read<&reader::streams>(deadline, std::move(prefix), std::move(after), limit);
    }

    awaitable<std::vector<stream_info>>
    named_streams(std::vector<std::string> names, deadline_t deadline) override {
        return run_read<&reader::named_streams>(deadline, std::move(names));
    }

    awaitable<std::vector<event_page>> read_many(
        std::vector<read_request> requests, std::size_t bytes_max, deadline_t deadline
    ) override {
        for (const read_request& request : requests)
            require_valid(request);
        return run_read<&reader::read_many>(deadline, std::move(requests), bytes_max);
    }

    awaitable<bool> lacks_captured_rows(std::string capture, deadline_t deadline) override {
        return run_read<&reader::lacks_captured_rows>(deadline, std::move(capture));
    }

    awaitable<std::vector<offset_t>>
    deleted_heads(std::vector<std::string> names, deadline_t deadline) override {
        return run_read<&reader::deleted_heads>(deadline, std::move(names));
    }

    awaitable<latest_offsets> find_latest(latest_request request, deadline_t deadline) override {
        require_valid(request);
        return run_read<&reader::find_latest>(deadline, std::move(request));
    }

    awaitable<std::optional<recorded_publish>>
    find_publish(std::string stream, std::string key, deadline_t deadline) override {
        return run_read<&reader::find_publish>(deadline, std::move(stream), std::move(key));
    }

    awaitable<described_stream> describe(
        std::string stream, std::vector<std::string> attributes, deadline_t deadline
    ) override {
        return run_read<&reader::describe>(deadline, std::move(stream), std::move(attributes));
    }

    awaitable<std::vector<consumer_offset>>
    consumers(std::string stream, deadline_t deadline) override {
        return run_read<&reader::consumers>(deadline, std::move(stream));
    }

    awaitable<std::vector<consumer_progress>>
    consumers_by_lag(std::size_t limit, deadline_t deadline) override {
        return run_read<&list_consumers_by_lag>(deadline, limit);
    }

    awaitable<offset_t>
    get_offset(std::string stream, std::string consumer, deadline_t deadline) override {
        return run_read<&reader::saved_offset>(deadline, std::move(stream), std::move(consumer));
    }

    awaitable<std::vector<retention_rule>>
    rules(bool of_prefixes, std::string from, std::size_t limit, deadline_t deadline) override {
        return run_read<&list_rules>(deadline, of_prefixes, std::move(from), limit);
    }

    awaitable<journal_page> read_journal(journal_request request, deadline_t deadline) override {
        return run_read<&sqlite::read_journal>(deadline, std::move(request));
    }

    awaitable<std::vector<journal_page>>
    read_journal_pages(std::vector<journal_request> requests, deadline_t deadline) override {
        std::vector<journal_page> pages;
        pages.reserve(requests.size());
        for (journal_request& request : requests)
            pages.push_back(co_await read_journal(std::move(request), deadline));
        co_return pages;
    }

    awaitable<std::optional<schema_rules>>
    schemas(schema_request request, deadline_t deadline) override {
        if (request.scope) return run_read<&read_schema_of>(deadline, *request.scope);
        return run_read<&read_schemas>(deadline, request.known_version);
    }

    awaitable<created_stream> create(std::string stream, deadline_t deadline) override {
        return run_write<&ensure_stream>(deadline, std::move(stream));
    }

    awaitable<trim_outcome> trim(trim_request request, deadline_t deadline) override {
        require_valid(request);
        return run_write<&trim_and_request_sweep>(deadline, std::move(request));
    }

    awaitable<save_outcome> save_offset(
        std::string stream,
        std::string consumer,
        offset_t offset,
        deadline_t deadline,
        std::string epoch
    ) override {
        return run_write<&sqlite::save_offset>(
            deadline, std::move(stream), std::move(consumer), offset, std::move(epoch)
        );
    }

    awaitable<void>
    rewind_consumer(std::string stream, consumer_offset wanted, deadline_t deadline) override {
        return run_update<&sqlite::rewind_consumer>(deadline, std::move(stream), std::move(wanted));
    }

    awaitable<stream_info> delete_stream(delete_request request, deadline_t deadline) override {
        require_valid(request);
        return run_write<&remove_stream>(deadline, std::move(request));
    }

    awaitable<void>
    forget_consumer(std::string stream, std::string consumer, deadline_t deadline) override {
        return run_update<&sqlite::forget_consumer>(
            deadline, std::move(stream), std::move(consumer)
        );
    }

    awaitable<std::vector<pattern_consumer>> pattern_consumers(
        std::string pattern, std::string from, std::size_t limit, deadline_t deadline
    ) override {
        return run_read<&list_pattern_consumers>(
            deadline, std::move(pattern), std::move(from), limit
        );
    }

    awaitable<std::vector<pattern_consumer>> pattern_consumers_of(
        std::vector<std::string> names,
        pattern_consumer after,
        std::size_t limit,
        deadline_t deadline
    ) override {
        return run_read<&find_pattern_consumers>(
            deadline, std::move(names), std::move(after), limit
        );
    }

    awaitable<bool> save_pattern_consumer(
        pattern_consumer consumer, std::string expected, deadline_t deadline
    ) override {
        require_valid(consumer);
        return run_write<&sqlite::save_pattern_consumer>(
            deadline, std::move(consumer), std::move(expected)
        );
    }

    awaitable<void> lease_stream(lease_request request, deadline_t deadline) override {
        require_valid(request);
        return run_update<&sqlite::lease_stream>(deadline, std::move(request));
    }

    awaitable<void>
    renew_leases(std::vector<lease_request> requests, deadline_t deadline) override {
        for (const lease_request& request : requests)
            require_valid(request);
        return run_update<&sqlite::renew_leases>(deadline, std::move(requests));
    }

    awaitable<expiry_outcome> expire_due(expiry_request request, deadline_t deadline) override {
        const bool is_due = co_await run_read<&has_due_expiry>(deadline, request);
        if (!is_due) co_return expiry_outcome();
        co_return co_await run_write<&sqlite::expire_due>(deadline, request);
    }

    /// A capture's triggers publish in the transaction that changes its table.
    awaitable<bool> sync_capture(std::string /*stream*/, deadline_t /*deadline*/) override {
        co_return true;
    }

    awaitable<std::vector<retention_state>>
    inspect(std::vector<ruled_stream> streams, std::int64_t now, deadline_t deadline) override {
        return run_read<&inspect_streams>(deadline, std::move(streams), now);
    }

    awaitable<size_lists>
    read_sizes(std::vector<size_request> ranges, deadline_t deadline) override {
        return run_read<&read_size_lists>(deadline, std::move(ranges));
    }

    awaitable<lifetime_lists>
    read_lifetimes(std::vector<lifetime_request> ranges, deadline_t deadline) override {
        return run_read<&read_lifetime_lists>(deadline, std::move(ranges));
    }

    awaitable<std::vector<retention_result>> apply(
        std::vector<retention_action> actions, lock_policy /*locks*/, deadline_t deadline
    ) override {
        const auto count = actions.size();
        auto work = [actions = std::move(actions)](write_transaction& transaction) {
            return apply_retention(transaction, actions);
        };
        return writer_.run(std::move(work), deadline, count, write_bytes);
    }

    awaitable<void> protect(std::string stream, deadline_t deadline) override {
        const std::string key = protected_stream_prefix + stream;
        const auto value = co_await run_read<&find_meta>(deadline, key);
        if (value.empty()) co_await run_update<&save_meta>(deadline, key, "1");
    }

    awaitable<std::vector<std::string>> protected_streams(deadline_t deadline) override {
        return run_read<&list_protected_streams>(deadline);
    }

    /// Every gateway leads. Renewing a lease would take the write lock of an idle file, which can
    /// make the application's own transactions fail.
    awaitable<bool> claim_leadership(leader_claim /*claim*/, deadline_t /*deadline*/) override {
        co_return true;
    }

    awaitable<std::vector<std::string>> leader_reports(deadline_t /*deadline*/) override {
        co_return std::vector<std::string>();
    }

    awaitable<void> set_rule(retention_rule rule, deadline_t deadline) override {
        require_valid(rule);
        return run_update<&save_rule>(deadline, std::move(rule));
    }

    awaitable<void> remove_rule(retention_scope scope, deadline_t deadline) override {
        require_valid(scope);
        return run_update<&delete_rule>(deadline, std::move(scope));
    }

    awaitable<void> remove_schema(retention_scope scope, deadline_t deadline) override {
        require_valid(scope);
        return run_update<&delete_schema>(deadline, std::move(scope));
    }

    awaitable<void> set_schema(schema_rule rule, deadline_t deadline) override {
        require_valid(rule);
        const std::size_t bytes = write_bytes + rule.schema.size();
        auto work = [rule = std::move(rule)](write_transaction& transaction) {
            save_schema(transaction.database(), rule);
            return nothing{};
        };
        co_await writer_.run(std::move(work), deadline, 1, bytes);
    }

    awaitable<stream_info> amend(amend_request request, deadline_t deadline) override {
        require_valid(request);
        if (space_.is_spent()) require_space();
        checked_append publish;
        publish.request = std::move(request.append);
        publish.request.idempotency_key.clear();
        const std::size_t events = std::max<std::size_t>(publish.request.events.size(), 1);
        std::size_t bytes = bytes_of(publish.request);
        for (const auto& [name, value] : request.attributes)
            bytes += name.size() + value.size();
        auto work = [publish = std::move(publish),
                     request = std::move(request)](write_transaction& transaction) {
            return amend_stream(transaction, publish, request);
        };
        co_return co_await writer_.run(std::move(work), deadline, events, bytes);
    }

    awaitable<void>
    transaction(std::function<awaitable<void>(tx_handle&)> work, deadline_t deadline) override {
        co_await run_transaction(writer_.queue(), std::move(work), deadline);
    }

    awaitable<void> probe(deadline_t deadline) override {
        files_.check();
        if (incidents_.failure_of(work_kind::integrity))
            throw classified_error(failure_cause::file_damaged);
        space_.check();
        if (incidents_.has_just_succeeded(work_kind::commit)) co_return;
        co_await run_update<&write_probe>(deadline);
    }

    [[nodiscard]] incident_list& incidents() noexcept override { return incidents_; }

    awaitable<diagnosis> check(work_item work, deadline_t deadline) override {
        diagnosis found;
        try {
            read_request page{.stream = health_check_stream};
            if (work.kind == work_kind::read) co_await read(std::move(page), deadline);
            if (work.kind == work_kind::write) co_await probe(deadline);
        } catch (const error& failure) {
            found.failure = classify(failure);
        }
        co_return found;
    }

    [[nodiscard]] engine_figures figures() const noexcept override {
        engine_figures sizes;
        sizes.store_bytes = file_size(settings_.path);
        sizes.log_bytes = file_size(settings_.path + "-wal");
        sizes.waiting_appends = writer_.waiting();
        sizes.is_woken_by_polling = !watcher_.is_notified();
        return sizes;
    }

    [[nodiscard]] std::string secret() const override { return settings_.secret; }

    awaitable<void> close() override {
        auto ending = [this] { stop(); };
        co_await closer_.run(std::move(ending));
    }

private:
    template <auto Operation, class Owner, class... Arguments>
    using result_of =
        decltype(call_operation<Operation>(std::declval<Owner&>(), std::declval<Arguments>()...));

    /// Runs the operation on a reader thread, in one snapshot.
    template <auto Operation, class... Arguments>
    awaitable<result_of<Operation, reader, Arguments...>>
    run_read(deadline_t deadline, Arguments... arguments) {
        auto work = [this, ... arguments = std::move(arguments)](reader& from) {
            result_of<Operation, reader, Arguments...> result{};
            try {
                from.in_snapshot([&] { result = call_operation<Operation>(from, arguments...); });
            } catch (const error& failure) {
                incidents_.note_failure({work_kind::read}, failure);
                throw;
            }
            return result;
        };
        return readers_.run(std::move(work), deadline);
    }

    /// Runs the operation in the next group commit.
    template <auto Operation, class... Arguments>
    awaitable<result_of<Operation, write_transaction, Arguments...>>
    run_write(deadline_t deadline, Arguments... arguments) {
        auto work = [... arguments = std::move(arguments)](write_transaction& transaction) {
            return call_operation<Operation>(transaction, arguments...);
        };
        return writer_.run(std::move(work), deadline, 1, write_bytes);
    }

    /// The same for an operation without a result.
    template <auto Operation, class... Arguments>
    awaitable<void> run_update(deadline_t deadline, Arguments... arguments) {
        auto work = [... arguments = std::move(arguments)](write_transaction& transaction) {
            call_operation<Operation>(transaction, arguments...);
            return nothing{};
        };
        co_await writer_.run(std::move(work), deadline, 1, write_bytes);
    }

    // The flattened path of a publish would otherwise contain the whole recovery from a full disk.
    [[gnu::noinline]] void require_space() {
        try {
            space_.check();
        } catch (const error& failure) {
            incidents_.note_failure({work_kind::write}, failure);
            throw;
        }
    }

    writer::signals signals() {
        writer::signals tell;
        tell.wake_watcher = [this] { watcher_.wake(); };
        tell.wal_has_pages = [this](connection& db, int pages) {
            checkpointer_.log_has_pages(pages);
            space_.log_has_pages(db, pages);
        };
        tell.disk_is_full = [this] { static_cast<void>(space_.spend()); };
        tell.needs_checkpoint_first = [this](connection& db) {
            return space_.needs_checkpoint_first(db);
        };
        return tell;
    }

    // The writer first, since what is accepted must be finished; the last checkpoint after
    // everybody else.
    void stop() {
        const std::lock_guard lock(stopping_);
        writer_.stop();
        readers_.stop();
        watcher_.stop();
        marker_.stop();
        checkpointer_.stop();
        files_.release();
    }

    store_observer& observer_;
    const database_settings settings_;
    incident_list incidents_{observer_};
    held_files files_;
    space_reserve space_;
    engine_services services_{settings_, observer_, incidents_, files_};
    restore_marker marker_;
    watcher watcher_;
    checkpointer checkpointer_;
    writer writer_;
    worker<reader> readers_;
    std::mutex stopping_;
    closer closer_; // Last: it may still be stopping the others.
};

} // namespace

std::unique_ptr<backend>
open_sqlite_engine(const std::string& path, const open_options& options, store_observer& observer) {
    return std::make_unique<sqlite_engine>(path, options, observer);
}

std::string library_version() {
    return sqlite3_libversion();
}

} // namespace streamld::store::sqlite
