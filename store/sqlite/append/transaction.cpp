#include "store/sqlite/append/transaction.hpp"

#include "store/common/validation.hpp"
#include "store/sqlite/append/consumer_offsets.hpp"
#include "store/sqlite/append/publish.hpp"
#include "store/sqlite/file/callers_statement.hpp"
#include "store/sqlite/read/event_table.hpp"

namespace streamld::store::sqlite {

namespace {

using boost::asio::awaitable;

std::vector<tx_handle::sql_row> run_users_statement(
    write_transaction& tx, const std::string& sql, const std::vector<tx_handle::sql_value>& values
) {
    tx.streams().flush(); // The statement can read our tables, or publish through the views.
    try {
        auto result = run_callers_statement(tx.database(), sql, values);
        if (result.may_have_written) tx.note_users_write();
        return std::move(result.rows);
    } catch (...) {
        tx.note_users_write(); // With OR FAIL, a failed statement keeps its earlier changes.
        throw;
    }
}

class session_handle final : public tx_handle {
public:
    explicit session_handle(std::shared_ptr<session> own) : own_(std::move(own)) {}

    session_handle(const session_handle&) = delete;
    session_handle& operator=(const session_handle&) = delete;

    // Reached without an end where the caller's coroutine is destroyed as it waits.
    ~session_handle() override { own_->abandon(); }

    awaitable<offset_t> publish_with_key_tx(
        std::string stream, std::optional<std::string> key, std::string payload
    ) override {
        append_request request(std::move(stream), new_event(std::move(payload), std::move(key)));
        checked_append publish = check_append(std::move(request));
        auto step = [own = own_.get(), publish = std::move(publish)](write_transaction& tx
                    ) mutable { return append_events(tx, own->keep(std::move(publish))); };
        const append_outcome outcome = co_await own_->run(std::move(step));
        co_return outcome.first;
    }

    awaitable<save_outcome>
    save_offset_tx(std::string stream, std::string consumer, offset_t offset) override {
        require_stream_name(stream);
        require_consumer_name(consumer);
        require_offset(offset);
        auto step = [stream = std::move(stream), consumer = std::move(consumer), offset](
                        write_transaction& tx
                    ) { return save_offset(tx, stream, consumer, offset, {}); };
        co_return co_await own_->run(std::move(step));
    }

    awaitable<std::vector<sql_row>>
    execute(std::string sql, std::vector<sql_value> parameters) override {
        auto step = [sql = std::move(sql), parameters = std::move(parameters)](write_transaction& tx
                    ) { return run_users_statement(tx, sql, parameters); };
        co_return co_await own_->run(std::move(step));
    }

    awaitable<offset_t> get_offset_tx(std::string stream, std::string consumer) override {
        require_stream_name(stream);
        require_consumer_name(consumer);
        return own_->run([stream, consumer](write_transaction& tx) {
            return saved_offset(tx, stream, consumer);
        });
    }

private:
    awaitable<event_page> read_page_tx(read_request request) override {
        return own_->run([request](write_transaction& tx) {
            if (tx.streams().find(request.stream) == nullptr)
                return event_page{.scanned = request.after};
            return read_events(tx.database(), tx.flushed(request.stream).row, request);
        });
    }

    std::shared_ptr<session> own_;
};

} // namespace

awaitable<void> run_transaction(
    write_queue& writes, std::function<awaitable<void>(tx_handle&)> work, deadline_t deadline
) {
    auto own = std::make_shared<session>(deadline);
    auto begin = [&](completion<nothing> done) {
        own->entered = std::move(done);
        writes.push(own);
    };
    co_await await_completion<nothing>(std::move(begin));
    session_handle handle(own);
    std::exception_ptr fault;
    try {
        co_await work(handle);
    } catch (...) {
        fault = std::current_exception();
    }
    try {
        co_await own->finish(fault ? session::ending::roll_back : session::ending::commit);
    } catch (const error&) {
        if (!fault) throw; // The work's exception takes precedence over a failed rollback.
    }
    if (fault) std::rethrow_exception(fault);
}

} // namespace streamld::store::sqlite
