#pragma once
// What a program can do inside event_store::transaction(). Each engine implements it.

#include "store/requests.hpp"

#include <boost/asio/awaitable.hpp>

#include <variant>

namespace streamld::store {

/// A transaction of the caller's own rows with events. One coroutine at a time; it dies with the
/// function it was given to. Nothing is visible, and nobody is woken, before the commit.
class tx_handle {
public:
    virtual ~tx_handle() = default;

    boost::asio::awaitable<offset_t> publish_tx(std::string stream, std::string payload) {
        return publish_with_key_tx(std::move(stream), std::nullopt, std::move(payload));
    }

    virtual boost::asio::awaitable<offset_t> publish_with_key_tx(
        std::string stream, std::optional<std::string> key, std::string payload
    ) = 0;
    virtual boost::asio::awaitable<save_outcome>
    save_offset_tx(std::string stream, std::string consumer, offset_t offset) = 0;

    /// As those of store.hpp without `_tx`, but they see what this transaction has written. On
    /// Postgres they lock nothing: where two processes are one consumer, begin with
    /// save_offset_tx(stream, consumer, 0), which makes the other one wait.
    virtual boost::asio::awaitable<offset_t>
    get_offset_tx(std::string stream, std::string consumer) = 0;
    boost::asio::awaitable<std::vector<stream_event>>
    read_since_tx(std::string stream, offset_t after, std::size_t limit);
    boost::asio::awaitable<std::vector<stream_event>>
    read_from_consumer_tx(std::string stream, std::string consumer, std::size_t limit);

    using sql_value = std::variant<std::nullptr_t, std::int64_t, double, std::string>;
    using sql_row = std::vector<sql_value>;

    /// Runs one statement of the caller's with bound parameters; its rows, if any.
    virtual boost::asio::awaitable<std::vector<sql_row>>
    execute(std::string sql, std::vector<sql_value> parameters) = 0;

private:
    /// Only `stream`, `after` and `events_max` are set, and valid.
    virtual boost::asio::awaitable<event_page> read_page_tx(read_request request) = 0;
};

} // namespace streamld::store
