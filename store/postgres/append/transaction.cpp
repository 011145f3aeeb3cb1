#include "store/postgres/append/transaction.hpp"

#include "store/common/refusals.hpp"
#include "store/common/validation.hpp"
#include "store/postgres/append/append_group.hpp"
#include "store/postgres/consumer_table.hpp"
#include "store/postgres/libpq/callers_statement.hpp"
#include "store/postgres/read/event_table.hpp"
#include "store/postgres/read/page_builder.hpp"
#include "store/postgres/write_transaction.hpp"

#include <optional>
#include <utility>

namespace streamld::store::postgres {

namespace {

using boost::asio::awaitable;
using clock = std::chrono::steady_clock;

constexpr const char* back_one_step = "ROLLBACK TO SAVEPOINT streamld_step";

} // namespace

/// The loop's side of one transaction; shared by the caller's handle and what runs on the loop.
class open_transaction : public std::enable_shared_from_this<open_transaction> {
public:
    open_transaction(transactions& owner, deadline_t deadline)
        : owner_(owner), deadline_(deadline), over_(owner.loop_.executor()) {}

    open_transaction(const open_transaction&) = delete;
    open_transaction& operator=(const open_transaction&) = delete;

    [[nodiscard]] engine_loop& loop() const noexcept { return owner_.loop_; }

    // ---- On the loop.

    awaitable<nothing> begin() {
        if (deadline_ <= clock::now()) throw transaction_too_late();
        try {
            db_ = co_await owner_.pool_.acquire(workload::write, deadline_);
        } catch (const postgres_fault& fault) {
            if (clock::now() >= deadline_) throw transaction_too_late();
            throw classify(fault);
        }
        owner_.open_.insert(this);
        loop().spawn(keep_deadline(shared_from_this()));
        // The transaction runs the application's statements, so it has the limits of the role.
        auto opening = pipeline_of(
            begin_sql,
            time_limits::restore_defaults(db_->server_version()),
            "SET LOCAL streamld.format = 2" // See 006_drop_support_for_old_gateways.sql.
        );
        co_await step(std::move(opening), "ROLLBACK");
        co_return nothing{};
    }

    awaitable<append_outcome> append(checked_append publish) {
        checked_append& kept =
            *kept_.emplace_back(std::make_unique<checked_append>(std::move(publish)));
        std::vector<const checked_append*> alone{&kept};
        const auto left =
            std::chrono::duration_cast<std::chrono::milliseconds>(deadline_ - clock::now());
        query call = append_query(alone, std::max(left, std::chrono::milliseconds(1)));
        const result rows = co_await step(std::move(call));
        const append_answer answer = answers_of(rows).at(0);
        if (const auto refusal = refusal_of(answer)) std::rethrow_exception(refusal);
        answers_.push_back(answer);
        stored_.push_back(&kept);
        co_return answer.outcome;
    }

    awaitable<save_outcome> save_offset(std::string stream, std::string consumer, offset_t offset) {
        const result rows = co_await step(save_offset_query(stream, consumer, offset));
        co_return save_outcome_of(rows);
    }

    awaitable<offset_t> saved_offset(std::string stream, std::string consumer) {
        const result rows = co_await step(saved_offset_query(stream, consumer));
        co_return saved_offset_of(rows);
    }

    awaitable<event_page> read(read_request request) {
        const std::vector<read_request> single(1, request);
        const result rows = co_await step(pages_query(single, request.bytes_max));
        co_return std::move(pages_in(rows).at(0));
    }

    // A statement that fails takes back only itself, as on SQLite.
    awaitable<std::vector<tx_handle::sql_row>>
    execute(std::string sql, std::vector<tx_handle::sql_value> parameters) {
        auto calls = pipeline_of(
            "SAVEPOINT streamld_step",
            callers_query(sql, parameters),
            "RELEASE SAVEPOINT streamld_step"
        );
        std::optional<error> fault;
        std::vector<result> rows;
        try {
            rows = co_await step(std::move(calls), back_one_step);
        } catch (const postgres_fault& caught) {
            fault = callers_fault(caught);
        }
        if (fault) throw *fault;
        co_return callers_rows(rows.at(1));
    }

    awaitable<nothing> commit() {
        co_await step(query("COMMIT"));
        stored_publishes stored;
        for (std::size_t i = 0; i < stored_.size(); ++i)
            stored.add(*stored_[i], answers_[i]);
        if (!stored.empty()) owner_.hooks_.committed(stored.appends, std::move(stored.ended));
        end(nullptr);
        co_return nothing{};
    }

    awaitable<nothing> roll_back() {
        co_await step(query("ROLLBACK"));
        end(nullptr);
        co_return nothing{};
    }

    /// Ends it where it stands: the connection goes, and the server rolls back.
    void drop(std::exception_ptr why) noexcept {
        if (is_over_) return;
        end(std::move(why));
    }

private:
    awaitable<result> step(query statement) {
        std::vector<result> results = co_await step(pipeline_of(std::move(statement)), "ROLLBACK");
        co_return std::move(results.at(0));
    }

    awaitable<std::vector<result>> step(std::vector<query> queries, const char* recovery) {
        if (is_over_)
            std::rethrow_exception(fault_ ? fault_ : std::make_exception_ptr(transaction_over()));
        is_stepping_ = true;
        std::optional<postgres_fault> fault;
        std::vector<result> results;
        try {
            results = co_await db_->exchange(std::move(queries), deadline_, std::nullopt, recovery);
        } catch (const postgres_fault& caught) {
            fault = caught;
        }
        is_stepping_ = false;
        if (!fault) co_return results;
        owner_.hooks_.failed(*fault);
        const bool is_late = clock::now() >= deadline_;
        if (db_->is_broken() || db_->is_overdue() || !db_->is_in_transaction())
            end(std::make_exception_ptr(
                is_late ? classify(transaction_too_late()) : classify(*fault)
            ));
        if (is_late) throw transaction_too_late();
        throw *fault;
    }

    // A step under way ends by its own deadline, which is the same.
    static awaitable<void> keep_deadline(std::shared_ptr<open_transaction> own) {
        while (!own->is_over_ && clock::now() < own->deadline_)
            co_await own->over_.wait(own->deadline_);
        if (!own->is_over_ && !own->is_stepping_)
            own->drop(std::make_exception_ptr(transaction_too_late()));
    }

    void end(std::exception_ptr why) noexcept {
        is_over_ = true;
        fault_ = std::move(why);
        db_.give_back();
        owner_.open_.erase(this);
        over_.notify();
    }

    transactions& owner_;
    deadline_t deadline_;
    lease db_;
    signal over_;
    std::exception_ptr fault_;
    bool is_over_ = false;
    bool is_stepping_ = false;
    std::vector<std::unique_ptr<checked_append>> kept_;
    std::vector<const checked_append*> stored_;
    std::vector<append_answer> answers_;
};

namespace {

class transaction_handle final : public tx_handle {
public:
    explicit transaction_handle(std::shared_ptr<open_transaction> own) : own_(std::move(own)) {}

    transaction_handle(const transaction_handle&) = delete;
    transaction_handle& operator=(const transaction_handle&) = delete;

    // Reached without an end where the caller's coroutine is destroyed as it waits.
    ~transaction_handle() override {
        own_->loop().post([own = own_] { own->drop(nullptr); });
    }

    awaitable<offset_t> publish_with_key_tx(
        std::string stream, std::optional<std::string> key, std::string payload
    ) override {
        append_request request(std::move(stream), new_event(std::move(payload), std::move(key)));
        checked_append publish = check_append(std::move(request));
        auto step = [own = own_, publish = std::move(publish)]() mutable {
            return own->append(std::move(publish));
        };
        const auto outcome = co_await own_->loop().run<append_outcome>(std::move(step));
        co_return outcome.first;
    }

    awaitable<save_outcome>
    save_offset_tx(std::string stream, std::string consumer, offset_t offset) override {
        require_stream_name(stream);
        require_consumer_name(consumer);
        require_offset(offset);
        auto step =
            [own = own_, stream = std::move(stream), consumer = std::move(consumer), offset](
            ) mutable { return own->save_offset(std::move(stream), std::move(consumer), offset); };
        co_return co_await own_->loop().run<save_outcome>(std::move(step));
    }

    awaitable<std::vector<sql_row>>
    execute(std::string sql, std::vector<sql_value> parameters) override {
        auto step = [own = own_, sql = std::move(sql), parameters = std::move(parameters)](
                    ) mutable { return own->execute(std::move(sql), std::move(parameters)); };
        co_return co_await own_->loop().run<std::vector<sql_row>>(std::move(step));
    }

    awaitable<offset_t> get_offset_tx(std::string stream, std::string consumer) override {
        require_stream_name(stream);
        require_consumer_name(consumer);
        return own_->loop().run<offset_t>([own = own_, stream, consumer] {
            return own->saved_offset(stream, consumer);
        });
    }

private:
    awaitable<event_page> read_page_tx(read_request request) override {
        return own_->loop().run<event_page>([own = own_, request] { return own->read(request); });
    }

    std::shared_ptr<open_transaction> own_;
};

} // namespace

awaitable<void>
transactions::run(std::function<awaitable<void>(tx_handle&)> work, deadline_t deadline) {
    auto own = std::make_shared<open_transaction>(*this, deadline);
    auto begin = [own] { return own->begin(); };
    co_await loop_.run<nothing>(std::move(begin));
    transaction_handle handle(own);
    std::exception_ptr fault;
    try {
        co_await work(handle);
    } catch (...) {
        fault = std::current_exception();
    }
    try {
        auto finish = [own, fault] { return fault ? own->roll_back() : own->commit(); };
        co_await loop_.run<nothing>(std::move(finish));
    } catch (const error&) {
        if (!fault) throw; // The work's exception takes precedence over a failed rollback.
    }
    if (fault) std::rethrow_exception(fault);
}

void transactions::close() noexcept {
    const auto all = open_;
    for (open_transaction* one : all)
        one->drop(std::make_exception_ptr(error(errc::closed)));
}

} // namespace streamld::store::postgres
