#pragma once
// A connection for the commands that read or write a whole store: one caller, which waits for each
// answer. What fails is an error with words for the operator.

#include "store/postgres/libpq/connection.hpp"

#include <boost/asio/io_context.hpp>

#include <chrono>
#include <exception>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace streamld::store::postgres {

class blocking_connection {
public:
    /// `silence_max`: how long each side waits for the other's next word. Counting a large table
    /// takes long, and so may the reader of an export, so zero sets no limit but a day's wait.
    explicit blocking_connection(const std::string& url, std::chrono::seconds silence_max = {});
    blocking_connection(const blocking_connection&) = delete;
    blocking_connection& operator=(const blocking_connection&) = delete;
    ~blocking_connection();

    /// All in one round trip; an answer for each.
    std::vector<result> ask(std::vector<query> queries);
    result ask(query what);

    /// Begins a transaction without the server's own time limits; `mode` is SQL behind BEGIN.
    void begin(const std::string& mode);

    /// The answer of a coroutine that uses raw().
    template <class T>
    T wait_for(boost::asio::awaitable<T> work) {
        T answer{};
        run_to_end(assign(std::move(work), answer));
        return answer;
    }

    [[nodiscard]] connection& raw() noexcept { return *raw_; }

    [[nodiscard]] deadline_t deadline() const noexcept {
        const auto now = std::chrono::steady_clock::now();
        return silence_max_.count() > 0 ? now + silence_max_ : now + std::chrono::hours(24);
    }

private:
    template <class T>
    static boost::asio::awaitable<void> assign(boost::asio::awaitable<T> work, T& result) {
        result = co_await std::move(work);
    }

    /// This is not a template, because each instantiation of co_spawn takes a second to compile.
    void run_to_end(boost::asio::awaitable<void> work);
    [[noreturn]] void rethrow(const std::exception_ptr& fault) const;

    boost::asio::io_context loop_{1};
    dsn where_;
    std::chrono::seconds silence_max_;
    std::unique_ptr<connection> raw_;
};

} // namespace streamld::store::postgres
