#include "store/postgres/postgres_engine.hpp"

#include "store/common/closer.hpp"
#include "store/common/json_text.hpp"
#include "store/common/silent_observer.hpp"
#include "store/postgres/appender.hpp"
#include "store/postgres/attributes.hpp"
#include "store/postgres/caller_lane.hpp"
#include "store/postgres/deletion.hpp"
#include "store/postgres/expiry.hpp"
#include "store/postgres/journal.hpp"
#include "store/postgres/notifier.hpp"
#include "store/postgres/pages.hpp"
#include "store/postgres/pattern_consumers.hpp"
#include "store/postgres/queries.hpp"
#include "store/postgres/reader.hpp"
#include "store/postgres/retention_reads.hpp"
#include "store/postgres/retention_writes.hpp"
#include "store/postgres/rules.hpp"
#include "store/postgres/schema.hpp"
#include "store/postgres/stream_reader.hpp"
#include "store/postgres/sweeper.hpp"
#include "store/postgres/transaction.hpp"
#include "store/postgres/watcher.hpp"
#include "store/postgres/writes.hpp"

#include <algorithm>
#include <optional>

namespace streamld::store::postgres {

namespace {

using boost::asio::awaitable;
using clock = std::chrono::steady_clock;

constexpr std::size_t writers_max = 1;    // The main lane.
constexpr std::size_t waiters_max = 4;    // The lanes of held streams.
constexpr std::size_t background_max = 4; // The poll, NOTIFY and its relay, probes, sweeps.
constexpr std::chrono::seconds size_interval{30};
constexpr std::chrono::seconds size_patience{5};
constexpr std::chrono::seconds first_patience{5};

dsn listen_place(const dsn& store, const std::string& listen_url) {
    const dsn place = listen_url.empty() ? store : dsn::parse(listen_url);
    return place.with("application_name", "streamld listen");
}

// The members' order is the order of construction; close() ends them on the loop.
class postgres_engine final : public engine, public retention_store {
public:
    postgres_engine(
        const dsn& where, const open_options& options, store_observer* observer, std::string secret
    )
        : observer_(observer != nullptr ? *observer : nobody_), options_(options),
          secret_(std::move(secret)), where_(where),
          listen_at_(listen_place(where, options.postgres.listen_url)),
          writers_(loop_.executor(), where_, writers_max),
          waiters_(loop_.executor(), where_, waiters_max),
          callers_(
              loop_.executor(), where_, std::max<std::size_t>(options.postgres.connections_max, 1)
          ),
          background_(loop_.executor(), where_, background_max), health_(observer_),
          appender_(
              loop_,
              appender::pools{writers_, waiters_, background_},
              options_,
              observer_,
              health_,
              actions(true)
          ),
          transactions_(loop_, callers_, actions(false)), notifier_(loop_, background_),
          restores_(observer_, is_read_only()), standby_(observer_),
          captures_(
              loop_, background_, restores_, [this] { poll_unless_notified(); }, observer_, options_
          ),
          watcher_(
              loop_,
              listen_at_,
              background_,
              {notifier_, restores_, standby_, captures_},
              observer_,
              options_
          ),
          sweeper_(loop_, background_, restores_),
          lane_(loop_, callers_, [this] { renew_pools(); }), reader_(lane_, restores_),
          journal_(loop_, lane_, callers_, restores_), measuring_(loop_.executor()) {
        for (pool* one : {&waiters_, &callers_, &background_})
            one->join_group_of(writers_);
        for (pool* one : {&writers_, &waiters_, &callers_, &background_})
            one->on_outage([this] { watcher_.note_outage(); });
        for (pool* one : {&writers_, &waiters_})
            one->admit_by([this](deadline_t until, bool is_new) {
                return admit_writer(until, is_new);
            });
        callers_.admit_by([this](deadline_t until, bool is_new) {
            return watcher_.look_after_outage(until, is_new);
        });
        if (is_read_only()) lane_.make_read_only([this] { restores_.require_no_loss(); });
        loop_.post([this] { start(); });
    }

    ~postgres_engine() override { stop(); }

    awaitable<append_outcome> append(append_request request, deadline_t deadline) override {
        lane_.require_writable();
        checked_append publish = check_append(std::move(request));
        const append_outcome outcome = co_await appender_.append(std::move(publish), deadline);
        co_return outcome;
    }

    awaitable<event_page> read(read_request request, deadline_t deadline) override {
        return reader_.read(std::move(request), deadline);
    }

    awaitable<std::vector<event_page>> read_many(
        std::vector<read_request> requests, std::size_t bytes_max, deadline_t deadline
    ) override {
        return reader_.read_together(std::move(requests), bytes_max, deadline);
    }

    awaitable<latest_offsets> find_latest(latest_request request, deadline_t deadline) override {
        return reader_.find_latest(std::move(request), deadline);
    }

    awaitable<journal_page> read_journal(journal_request request, deadline_t deadline) override {
        return read_entries(std::move(request), true, deadline);
    }

    awaitable<journal_page>
    read_journal_without_deletions(journal_request request, deadline_t deadline) override {
        return read_entries(std::move(request), false, deadline);
    }

    awaitable<journal_tail> follow_journal(journal_request request, deadline_t deadline) override {
        if (is_read_only()) return engine::follow_journal(std::move(request), deadline);
        auto work = [this, request = std::move(request), deadline] {
            return journal_.follow(request, deadline);
        };
        return loop_.run<journal_tail>(std::move(work));
    }

    awaitable<std::optional<recorded_publish>>
    find_publish(std::string stream, std::string key, deadline_t deadline) override {
        return lane_.run_read<&read_publish>(deadline, std::move(stream), std::move(key));
    }

    awaitable<std::vector<std::uint32_t>> payload_sizes(
        std::string stream, offset_t after, offset_t through, deadline_t deadline
    ) override {
        std::vector<size_request> single(1, {std::move(stream), after, through});
        size_lists sizes = co_await read_sizes(std::move(single), deadline);
        co_return std::move(sizes.front());
    }

    awaitable<std::optional<stream_info>> info(std::string stream, deadline_t deadline) override {
        return lane_.run_read<&read_info>(deadline, std::move(stream));
    }

    awaitable<position>
    locate(std::string stream, start_point start, std::string key, deadline_t deadline) override {
        return reader_.locate(std::move(stream), std::move(start), std::move(key), deadline);
    }

    awaitable<found_moments> find_moments(
        std::string stream, std::vector<std::int64_t> moments, deadline_t deadline
    ) override {
        return reader_.find_moments(std::move(stream), std::move(moments), deadline);
    }

    awaitable<std::vector<stream_info>> streams(
        std::string prefix, std::string after, std::size_t limit, deadline_t deadline
    ) override {
        // No name is anything else.
        if (!is_plain_utf8(prefix)) co_return std::vector<stream_info>();
        if (!is_plain_utf8(after)) throw error(errc::invalid_name, "the name is not UTF-8");
        co_return co_await lane_.run_read<&list_streams>(
            deadline, std::move(prefix), std::move(after), limit
        );
    }

    awaitable<std::vector<stream_info>>
    named_streams(std::vector<std::string> names, deadline_t deadline) override {
        std::erase_if(names, [](const std::string& name) { return !is_plain_utf8(name); });
        return lane_.run_read<&read_named_streams>(deadline, std::move(names));
    }

    awaitable<bool> lacks_captured_rows(std::string capture, deadline_t deadline) override {
        return lane_.run_read<&find_trimmed_capture>(deadline, std::move(capture));
    }

    awaitable<std::vector<offset_t>>
    deleted_heads(std::vector<std::string> names, deadline_t deadline) override {
        return lane_.run_read<&read_deleted_heads>(deadline, std::move(names));
    }

    awaitable<created> create(std::string stream, deadline_t deadline) override {
        return lane_.run_write<&create_stream>(deadline, std::move(stream));
    }

    awaitable<trim_outcome> trim(trim_request request, deadline_t deadline) override {
        auto work = [this, request = std::move(request), deadline](connection& db) {
            return trim_and_sweep(db, request, deadline);
        };
        return lane_.write<trim_outcome>(std::move(work), deadline);
    }

    awaitable<stream_info> delete_stream(delete_request request, deadline_t deadline) override {
        auto work = [this, request = std::move(request), deadline](connection& db) {
            return delete_and_tell(db, request, deadline);
        };
        return lane_.write<stream_info>(std::move(work), deadline);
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

    awaitable<std::vector<retention_result>>
    apply(std::vector<retention_action> batch, lock_policy locks, deadline_t deadline) override {
        auto work = [this, batch = std::move(batch), locks, deadline](connection& db) {
            return apply_and_report(db, batch, locks, deadline);
        };
        return lane_.write<std::vector<retention_result>>(std::move(work), deadline);
    }

    awaitable<void> protect(std::string stream, deadline_t deadline) override {
        return run_update(protect_stream_query(stream), deadline);
    }

    awaitable<bool> claim_leadership(leader_claim claim, deadline_t deadline) override {
        auto work = [this, claim = std::move(claim), deadline](connection& db) {
            return claim_and_poll(db, claim, deadline);
        };
        return lane_.write<bool>(std::move(work), deadline);
    }

    awaitable<void> set_rule(retention_rule rule, deadline_t deadline) override {
        return run_update(set_rule_query(rule), deadline);
    }

    awaitable<void> remove_rule(retention_scope scope, deadline_t deadline) override {
        return run_update(remove_rule_query(scope), deadline);
    }

    awaitable<std::optional<schema_rules>>
    schemas(std::optional<std::int64_t> known_version, deadline_t deadline) override {
        return lane_.run_read<&read_schemas>(deadline, known_version);
    }

    awaitable<std::optional<schema_rules>>
    schema_of(retention_scope scope, deadline_t deadline) override {
        return lane_.run_read<&read_schema_of>(deadline, std::move(scope));
    }

    awaitable<void> set_schema(schema_rule rule, deadline_t deadline) override {
        return run_update(set_schema_query(rule), deadline);
    }

    awaitable<void> remove_schema(retention_scope scope, deadline_t deadline) override {
        return run_update(remove_schema_query(scope), deadline);
    }

    awaitable<described_stream>
    describe(std::string stream, std::vector<std::string> names, deadline_t deadline) override {
        return lane_.run_read<&describe_stream>(deadline, std::move(stream), std::move(names));
    }

    awaitable<stream_info> amend(amend_request request, deadline_t deadline) override {
        return lane_.run_write<&amend_stream>(deadline, actions(false), std::move(request));
    }

    awaitable<save_outcome> save_offset(
        std::string stream, std::string consumer, offset_t offset, deadline_t deadline
    ) override {
        return lane_.run_write<&postgres::save_offset>(
            deadline, std::move(stream), std::move(consumer), offset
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

    awaitable<bool> save_pattern_consumer(
        pattern_consumer consumer, std::string expected, deadline_t deadline
    ) override {
        return lane_.run_write<&postgres::save_pattern_consumer>(
            deadline, std::move(consumer), std::move(expected)
        );
    }

    awaitable<void> lease_stream(lease_request request, deadline_t deadline) override {
        return run_update(lease_stream_query(request), deadline);
    }

    awaitable<void>
    renew_leases(std::vector<lease_request> requests, deadline_t deadline) override {
        return run_update(renew_leases_query(requests), deadline);
    }

    awaitable<expiry_outcome> expire_due(std::size_t limit, deadline_t deadline) override {
        return lane_.run_write<&postgres::expire_due>(deadline, actions(false), limit);
    }

    awaitable<bool> sync_capture(std::string stream, deadline_t deadline) override {
        auto work = [this, stream = std::move(stream), deadline] {
            return captures_.sync(lane_, stream, deadline);
        };
        return loop_.run<bool>(std::move(work));
    }

    awaitable<bool> abandon(stream_info expected, deadline_t deadline) override {
        std::vector<retention_action> single(1);
        single.front().expected = std::move(expected);
        single.front().closes = true;
        const auto results = co_await apply(std::move(single), lock_policy::wait, deadline);
        co_return results.front().is_closed;
    }

    awaitable<void>
    transaction(std::function<awaitable<void>(tx_handle&)> work, deadline_t deadline) override {
        lane_.require_writable();
        co_await transactions_.run(std::move(work), deadline);
    }

    awaitable<void> probe(deadline_t deadline) override {
        auto work = [this, deadline] {
            return is_read_only() ? probe_reads(deadline) : probe_on_loop(deadline);
        };
        co_await loop_.run<nothing>(std::move(work));
    }

    [[nodiscard]] engine_figures figures() const noexcept override {
        engine_figures sizes;
        sizes.store_bytes = store_bytes_.load(std::memory_order_relaxed);
        sizes.waiting_appends = appender_.waiting();
        sizes.is_woken_by_polling = watcher_.is_by_polling();
        sizes.connections = writers_.open_connections() + waiters_.open_connections() +
                            callers_.open_connections() + background_.open_connections() +
                            (watcher_.is_listening() ? 1 : 0);
        sizes.reconnects = watcher_.reconnects();
        sizes.held_streams = appender_.held_streams_now();
        if (is_read_only()) sizes.replica = standby_.figures();
        return sizes;
    }

    [[nodiscard]] std::string secret() const override { return secret_; }

    awaitable<void> close() override {
        auto ending = [this] { stop(); };
        co_await closer_.run(std::move(ending));
    }

private:
    awaitable<journal_page>
    read_entries(journal_request request, bool with_deletions, deadline_t deadline) {
        auto work = [this, request = std::move(request), with_deletions, deadline] {
            if (!is_read_only()) return journal_.read(request, with_deletions, deadline);
            standby_.require_advancing_journal();
            return journal_.read_only(request, with_deletions, deadline);
        };
        return loop_.run<journal_page>(std::move(work));
    }

    [[nodiscard]] bool is_read_only() const noexcept { return options_.postgres.is_read_only; }

    /// `is_in_order`: a stream's commits are reported as they follow each other.
    group_commit::actions actions(bool is_in_order) {
        group_commit::actions what;
        what.committed = [this, is_in_order](commit_report appends, ended_streams ended) {
            if (!appends.empty()) observer_.committed(appends);
            watcher_.saw_own(appends, is_in_order);
            watcher_.saw_own(ended);
            if (options_.postgres.notify) notifier_.add(appends, ended);
            if (!ended.empty()) observer_.grown(std::move(ended));
        };
        what.outcome_unknown = [this] { watcher_.poke(); };
        what.server_changed = [this] { renew_pools(); };
        what.has_current_functions = [this] { return restores_.has_current_functions(); };
        return what;
    }

    awaitable<void> run_update(query change, deadline_t deadline) {
        co_await lane_.run_write<&write_durably>(deadline, std::move(change));
    }

    awaitable<stream_info>
    delete_and_tell(connection& db, delete_request request, deadline_t deadline) {
        const deleted_life gone =
            co_await postgres::delete_stream(db, std::move(request), deadline);
        report_deletion(gone);
        co_return gone.info;
    }

    void report_deletion(const deleted_life& gone) {
        watcher_.tell_deleted(gone);
        if (options_.postgres.notify) notifier_.add_deletion(gone.info.stream);
    }

    awaitable<std::vector<retention_result>> apply_and_report(
        connection& db, std::vector<retention_action> batch, lock_policy locks, deadline_t deadline
    ) {
        const bool is_current = restores_.has_current_functions();
        applied_batch applied =
            co_await apply_retention(db, std::move(batch), locks, is_current, deadline);
        if (!applied.closed.empty()) actions(false).committed({}, std::move(applied.closed));
        for (const deleted_life& gone : applied.deleted)
            report_deletion(gone);
        for (const retention_result& each : applied.results)
            if (each.horizon && each.removed_events > 0) sweeper_.note_trim(each.removed_events);
        co_return std::move(applied.results);
    }

    /// The leader must learn of all commits soon, even with a long poll interval.
    awaitable<bool> claim_and_poll(connection& db, leader_claim claim, deadline_t deadline) {
        const bool is_leader = co_await claim_retention_lease(db, std::move(claim), deadline);
        if (is_leader) watcher_.poke();
        co_return is_leader;
    }

    awaitable<trim_outcome>
    trim_and_sweep(connection& db, trim_request request, deadline_t deadline) {
        trim_outcome outcome = co_await postgres::trim(db, request, deadline);
        if (!request.dry_run && outcome.removed > 0) sweeper_.note_trim(outcome.removed);
        co_return outcome;
    }

    void start() {
        appender_.start();
        notifier_.start();
        watcher_.start();
        captures_.start();
        loop_.spawn(measure());
        if (!is_read_only()) {
            sweeper_.start();
            loop_.spawn(open_first(writers_));
        }
        loop_.spawn(open_first(callers_));
    }

    /// So that there is one should the server be full later.
    static awaitable<void> open_first(pool& of) {
        try {
            const lease first = co_await of.acquire(clock::now() + first_patience);
        } catch (const error&) {
            // Whoever needs one tries again.
        }
    }

    /// A standby could be promoted between the check and the write, so it gets no write at all.
    awaitable<void> admit_writer(deadline_t until, bool is_new) {
        co_await watcher_.look_after_outage(until, is_new);
        if (!restores_.awaits_promotion()) co_return;
        renew_pools(); // The address may lead to a primary by now.
        throw fault_of("25006", "the server is a standby");
    }

    void poll_unless_notified() noexcept {
        if (watcher_.is_by_polling()) watcher_.poke();
    }

    void renew_pools() noexcept {
        for (pool* one : {&writers_, &waiters_, &callers_, &background_})
            one->renew();
    }

    // What is accepted is finished first; then the background ends, then the connections.
    void stop() {
        const std::lock_guard lock(stopping_);
        appender_.refuse_new();
        loop_.close([this] { wind_down(); });
    }

    void wind_down() {
        is_closing_ = true;
        measuring_.notify();
        transactions_.close();
        appender_.close();
        notifier_.close();
        captures_.close();
        watcher_.close();
        sweeper_.close();
    }

    awaitable<nothing> probe_reads(deadline_t deadline) {
        auto read = [deadline](connection& db) {
            return ask(db, query(queries::current_snapshot), deadline);
        };
        co_await lane_.run_on<result>(background_, std::move(read), deadline, 2);
        co_await watcher_.look_after_outage(deadline, true);
        co_return nothing{};
    }

    awaitable<nothing> probe_on_loop(deadline_t deadline) {
        if (health_.is_known_good()) co_return nothing{};
        auto touch = [deadline](connection& db) { return touch_probe(db, deadline); };
        try {
            co_await lane_.run_on<nothing>(background_, std::move(touch), deadline, 1);
        } catch (const postgres_fault& fault) {
            health_.bad(fault, fault.for_log());
            if (fault.sqlstate() != "25006") throw;
            throw error(
                fault.which(), fault.detail() + " (to serve reads from a standby, use --read-only)"
            );
        }
        health_.good();
        co_return nothing{};
    }

    // For the metrics, which cannot wait for an answer.
    awaitable<void> measure() {
        while (!is_closing_) {
            try {
                const auto until = clock::now() + size_patience;
                lease db = co_await background_.acquire(until);
                query size(queries::store_size);
                const result rows = co_await ask(*db, std::move(size), until);
                store_bytes_.store(
                    static_cast<std::uint64_t>(rows.integer(0, 0)), std::memory_order_relaxed
                );
            } catch (const error&) {
                // The old figure stays; others tell of the outage.
            }
            if (!is_closing_) co_await measuring_.wait(clock::now() + size_interval);
        }
    }

    silent_observer nobody_;
    store_observer& observer_;
    const open_options options_;
    const std::string secret_;
    const dsn where_;
    const dsn listen_at_;
    engine_loop loop_;
    pool writers_;
    pool waiters_;
    pool callers_; // Everything callers await but publishes.
    pool background_;
    write_health health_;
    appender appender_;
    transactions transactions_;
    notifier notifier_;
    restore_detector restores_;
    standby_monitor standby_;
    capture_relay captures_;
    watcher watcher_;
    sweeper sweeper_;
    caller_lane lane_;
    stream_reader reader_;
    journal_reader journal_;
    signal measuring_;
    bool is_closing_ = false;
    std::atomic<std::uint64_t> store_bytes_{0};
    std::mutex stopping_;
    closer closer_; // Last: it may still be stopping the others.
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

std::unique_ptr<engine> open_postgres_engine(
    const std::string& url, const open_options& options, store_observer* observer
) {
    const dsn where = dsn::parse(url);
    // Connections to different standbys would see different states.
    if (options.postgres.is_read_only && where.hosts().size() > 1)
        throw error(
            errc::foreign,
            "--read-only requires a database URL with a single host; run one gateway per standby"
        );
    silent_observer nobody;
    std::string secret = prepare_database(where, options, observer != nullptr ? *observer : nobody);
    return std::make_unique<postgres_engine>(where, options, observer, std::move(secret));
}

} // namespace streamld::store::postgres
