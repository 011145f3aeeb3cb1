#include "store/sqlite/sqlite_engine.hpp"

#include "store/common/closer.hpp"
#include "store/common/silent_observer.hpp"
#include "store/common/validation.hpp"
#include "store/sqlite/file/checkpointer.hpp"
#include "store/sqlite/reader.hpp"
#include "store/sqlite/transaction.hpp"
#include "store/sqlite/watcher.hpp"
#include "store/sqlite/writer.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <utility>

namespace streamld::store::sqlite {

namespace {

using boost::asio::awaitable;

constexpr std::size_t waiting_reads_max = 65536;

std::vector<std::unique_ptr<reader>> make_readers(
    const database_settings& settings, held_files& files, seen_damage& damage, std::size_t count
) {
    std::vector<std::unique_ptr<reader>> readers;
    for (std::size_t i = 0; i < std::max<std::size_t>(count, 1); ++i)
        readers.push_back(std::make_unique<reader>(settings, files, damage));
    return readers;
}

void require_readable(const read_request& request) {
    require_stream_name(request.stream);
    require_offset(request.after);
    if (!request.key.empty()) require_key(request.key);
}

// The members' order is the order of construction; close() ends them the other way round.
class sqlite_engine final : public engine {
public:
    sqlite_engine(const std::string& path, const open_options& options, store_observer* observer)
        : observer_(observer != nullptr ? *observer : nobody_),
          settings_(prepare_database(path, options)), files_(settings_), damage_(observer_),
          space_(settings_.path, observer_), board_(observer_),
          watcher_(settings_, options.poll_interval, observer_, files_, board_),
          checkpointer_(settings_, options.wal_bytes_max, observer_, files_, space_),
          writer_(settings_, options, observer_, files_, board_, signals()),
          readers_(make_readers(settings_, files_, damage_, options.readers), waiting_reads_max) {
        if (!settings_.schema_note.empty()) observer_.trouble({}, settings_.schema_note);
        watcher_.start([this] { writer_.look_again(); });
    }

    ~sqlite_engine() override { stop(); }

    awaitable<append_outcome> append(append_request request, deadline_t deadline) override {
        space_.check();
        // It changes hands some times on its way to the writer, cheaply so.
        auto publish = std::make_unique<checked_append>(check_append(std::move(request)));
        const std::size_t events = publish->request.events.size();
        const std::size_t bytes = bytes_of(publish->request);
        auto work = [publish = std::move(publish)](ledger& books) {
            return books.append(*publish);
        };
        return writer_.run(std::move(work), deadline, events, bytes);
    }

    awaitable<event_page> read(read_request request, deadline_t deadline) override {
        require_readable(request);
        auto work = [request = std::move(request)](reader& from) { return from.read(request); };
        event_page page = co_await readers_.run(std::move(work), deadline);
        co_return page;
    }

    awaitable<std::optional<stream_info>> info(std::string stream, deadline_t deadline) override {
        require_stream_name(stream);
        auto work = [stream = std::move(stream)](reader& from) { return from.info(stream); };
        auto found = co_await readers_.run(std::move(work), deadline);
        co_return found;
    }

    awaitable<position>
    locate(std::string stream, start_point start, std::string key, deadline_t deadline) override {
        require_stream_name(stream);
        if (!key.empty()) require_key(key);
        if (start.kind == start_kind::consumer) require_consumer_name(start.consumer);
        if (start.kind == start_kind::after || start.kind == start_kind::last)
            require_offset(start.value);
        auto work = [stream = std::move(stream), start = std::move(start), key = std::move(key)](
                        reader& from
                    ) { return from.locate(stream, start, key); };
        position found = co_await readers_.run(std::move(work), deadline);
        co_return found;
    }

    awaitable<found_moments> find_moments(
        std::string stream, std::vector<std::int64_t> moments, deadline_t deadline
    ) override {
        require_stream_name(stream);
        auto work = [stream = std::move(stream), moments = std::move(moments)](reader& from) {
            return from.find_moments(stream, moments);
        };
        auto found = co_await readers_.run(std::move(work), deadline);
        co_return found;
    }

    awaitable<std::vector<stream_info>> streams(
        std::string prefix, std::string after, std::size_t limit, deadline_t deadline
    ) override {
        auto work = [prefix = std::move(prefix), after = std::move(after), limit](reader& from) {
            return from.streams(prefix, after, limit);
        };
        auto found = co_await readers_.run(std::move(work), deadline);
        co_return found;
    }

    awaitable<std::vector<stream_info>>
    named_streams(std::vector<std::string> names, deadline_t deadline) override {
        auto work = [names = std::move(names)](reader& from) { return from.named_streams(names); };
        auto found = co_await readers_.run(std::move(work), deadline);
        co_return found;
    }

    awaitable<std::vector<event_page>> read_many(
        std::vector<read_request> requests, std::size_t bytes_max, deadline_t deadline
    ) override {
        for (const read_request& request : requests)
            require_readable(request);
        auto work = [requests = std::move(requests), bytes_max](reader& from) {
            return from.read_many(requests, bytes_max);
        };
        auto found = co_await readers_.run(std::move(work), deadline);
        co_return found;
    }

    awaitable<latest_offsets> find_latest(latest_request request, deadline_t deadline) override {
        require_stream_name(request.stream);
        require_offset(request.after);
        auto work = [request = std::move(request)](reader& from) {
            return from.find_latest(request);
        };
        auto found = co_await readers_.run(std::move(work), deadline);
        co_return found;
    }

    awaitable<std::vector<std::uint32_t>> payload_sizes(
        std::string stream, offset_t after, offset_t through, deadline_t deadline
    ) override {
        require_stream_name(stream);
        require_offset(after);
        auto work = [stream = std::move(stream), after, through](reader& from) {
            return from.payload_sizes(stream, after, through);
        };
        auto found = co_await readers_.run(std::move(work), deadline);
        co_return found;
    }

    awaitable<std::vector<retention_rule>>
    rules(bool of_prefixes, std::string first, std::size_t limit, deadline_t deadline) override {
        auto work = [of_prefixes, first = std::move(first), limit](reader& from) {
            return from.rules(of_prefixes, first, limit);
        };
        auto found = co_await readers_.run(std::move(work), deadline);
        co_return found;
    }

    awaitable<described_stream>
    describe(std::string stream, std::vector<std::string> names, deadline_t deadline) override {
        require_stream_name(stream);
        auto work = [stream = std::move(stream), names = std::move(names)](reader& from) {
            return from.describe(stream, names);
        };
        auto found = co_await readers_.run(std::move(work), deadline);
        co_return found;
    }

    awaitable<journal_page> read_journal(journal_request request, deadline_t deadline) override {
        for (;;) {
            auto work = [request](reader& from) { return from.read_journal(request); };
            auto page = co_await readers_.run(std::move(work), deadline);
            if (page) co_return std::move(*page);
            // Any turn of the writer gives the store its journal.
            auto turn = [](ledger&) { return nothing{}; };
            co_await writer_.run(std::move(turn), deadline, 1, write_bytes);
        }
    }

    awaitable<void> set_rule(retention_rule rule, deadline_t deadline) override {
        require_valid(rule);
        auto work = [rule = std::move(rule)](ledger& books) {
            books.set_rule(rule);
            return nothing{};
        };
        co_await writer_.run(std::move(work), deadline, 1, write_bytes);
    }

    awaitable<void> remove_rule(retention_scope scope, deadline_t deadline) override {
        require_valid(scope);
        auto work = [scope = std::move(scope)](ledger& books) {
            books.remove_rule(scope);
            return nothing{};
        };
        co_await writer_.run(std::move(work), deadline, 1, write_bytes);
    }

    awaitable<std::optional<schema_rules>>
    schemas(std::optional<std::int64_t> known_version, deadline_t deadline) override {
        auto work = [known_version](reader& from) { return from.schemas(known_version); };
        auto found = co_await readers_.run(std::move(work), deadline);
        co_return found;
    }

    awaitable<std::optional<schema_rules>>
    schema_of(retention_scope scope, deadline_t deadline) override {
        require_valid(scope);
        auto work = [scope = std::move(scope)](reader& from) { return from.schema_of(scope); };
        auto found = co_await readers_.run(std::move(work), deadline);
        co_return found;
    }

    awaitable<void> set_schema(schema_rule rule, deadline_t deadline) override {
        require_valid(rule);
        const std::size_t bytes = write_bytes + rule.schema.size();
        auto work = [rule = std::move(rule)](ledger& books) {
            books.set_schema(rule);
            return nothing{};
        };
        co_await writer_.run(std::move(work), deadline, 1, bytes);
    }

    awaitable<void> remove_schema(retention_scope scope, deadline_t deadline) override {
        require_valid(scope);
        auto work = [scope = std::move(scope)](ledger& books) {
            books.remove_schema(scope);
            return nothing{};
        };
        co_await writer_.run(std::move(work), deadline, 1, write_bytes);
    }

    awaitable<stream_info> amend(amend_request request, deadline_t deadline) override {
        require_valid(request);
        space_.check();
        checked_append publish;
        publish.request = std::move(request.append);
        publish.request.idempotency_key.clear();
        const std::size_t events = std::max<std::size_t>(publish.request.events.size(), 1);
        std::size_t bytes = bytes_of(publish.request);
        for (const auto& [name, value] : request.attributes)
            bytes += name.size() + value.size();
        auto work = [publish = std::move(publish), request = std::move(request)](ledger& books) {
            return books.amend(publish, request);
        };
        stream_info amended = co_await writer_.run(std::move(work), deadline, events, bytes);
        co_return amended;
    }

    awaitable<stream_info> delete_stream(delete_request request, deadline_t deadline) override {
        require_valid(request);
        auto work = [request = std::move(request)](ledger& books) {
            return books.delete_stream(request);
        };
        stream_info last = co_await writer_.run(std::move(work), deadline, 1, write_bytes);
        co_return last;
    }

    awaitable<created> create(std::string stream, deadline_t deadline) override {
        require_stream_name(stream);
        auto work = [stream = std::move(stream)](ledger& books) { return books.create(stream); };
        created result = co_await writer_.run(std::move(work), deadline, 1, write_bytes);
        co_return result;
    }

    awaitable<trim_outcome> trim(trim_request request, deadline_t deadline) override {
        require_valid(request);
        auto work = [request = std::move(request)](ledger& books) { return books.trim(request); };
        trim_outcome outcome = co_await writer_.run(std::move(work), deadline, 1, write_bytes);
        co_return outcome;
    }

    awaitable<save_outcome> save_offset(
        std::string stream, std::string consumer, offset_t offset, deadline_t deadline
    ) override {
        require_stream_name(stream);
        require_consumer_name(consumer);
        require_offset(offset);
        auto work = [stream = std::move(stream),
                     consumer = std::move(consumer),
                     offset](ledger& books) { return books.save_offset(stream, consumer, offset); };
        const save_outcome outcome =
            co_await writer_.run(std::move(work), deadline, 1, write_bytes);
        co_return outcome;
    }

    awaitable<offset_t>
    get_offset(std::string stream, std::string consumer, deadline_t deadline) override {
        require_stream_name(stream);
        require_consumer_name(consumer);
        auto work = [stream = std::move(stream), consumer = std::move(consumer)](reader& from) {
            return from.saved_offset(stream, consumer);
        };
        const offset_t offset = co_await readers_.run(std::move(work), deadline);
        co_return offset;
    }

    awaitable<std::vector<consumer_offset>>
    consumers(std::string stream, deadline_t deadline) override {
        require_stream_name(stream);
        auto work = [stream = std::move(stream)](reader& from) { return from.consumers(stream); };
        auto found = co_await readers_.run(std::move(work), deadline);
        co_return found;
    }

    awaitable<std::vector<consumer_progress>>
    consumers_by_lag(std::size_t limit, deadline_t deadline) override {
        auto work = [limit](reader& from) { return from.consumers_by_lag(limit); };
        auto found = co_await readers_.run(std::move(work), deadline);
        co_return found;
    }

    awaitable<void>
    forget_consumer(std::string stream, std::string consumer, deadline_t deadline) override {
        require_stream_name(stream);
        require_consumer_name(consumer);
        auto work = [stream = std::move(stream), consumer = std::move(consumer)](ledger& books) {
            books.forget_consumer(stream, consumer);
            return nothing{};
        };
        co_await writer_.run(std::move(work), deadline, 1, write_bytes);
    }

    awaitable<void>
    transaction(std::function<awaitable<void>(tx_handle&)> work, deadline_t deadline) override {
        co_await run_transaction(writer_, std::move(work), deadline);
    }

    awaitable<void> probe(deadline_t deadline) override {
        files_.check();
        damage_.check();
        space_.check();
        if (writer_.health().is_known_good()) co_return;
        auto work = [](ledger& books) {
            books.touch_probe();
            return nothing{};
        };
        co_await writer_.run(std::move(work), deadline, 1, write_bytes);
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
    writer::signals signals() {
        writer::signals tell;
        tell.foreign_commit = [this] { watcher_.poke(); };
        tell.rests = [this] { watcher_.poke(); };
        tell.wal_has_pages = [this](int pages) { checkpointer_.log_has_pages(pages); };
        return tell;
    }

    // The writer first, since what is accepted must be finished; the last checkpoint after
    // everybody else.
    void stop() {
        const std::lock_guard lock(stopping_);
        writer_.stop();
        readers_.stop();
        watcher_.stop();
        checkpointer_.stop();
        files_.release();
    }

    silent_observer nobody_;
    store_observer& observer_;
    const database_settings settings_;
    held_files files_;
    seen_damage damage_;
    space_reserve space_;
    change_board board_;
    watcher watcher_;
    checkpointer checkpointer_;
    writer writer_;
    worker<reader> readers_;
    std::mutex stopping_;
    closer closer_; // Last: it may still be stopping the others.
};

} // namespace

std::unique_ptr<engine>
open_sqlite_engine(const std::string& path, const open_options& options, store_observer* observer) {
    return std::make_unique<sqlite_engine>(path, options, observer);
}

std::string library_version() {
    return sqlite3_libversion();
}

} // namespace streamld::store::sqlite
