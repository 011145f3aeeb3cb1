#pragma once
// The lower level of the library, which event_store::raw() returns. Each operation takes its own
// deadline. Otherwise, it behaves like its counterpart in store.hpp. Any thread.

#include "store/requests.hpp"
#include "store/schema_rule.hpp"
#include "store/tx_handle.hpp"

#include <boost/asio/awaitable.hpp>

#include <functional>

namespace streamld::store {

class backend;

class engine {
    template <class Value>
    using result = boost::asio::awaitable<Value>;

public:
    using created = created_stream;

    explicit engine(backend& opened) noexcept : backend_(opened) {}

    result<append_outcome> append(append_request request, deadline_t deadline);
    /// Returns one page of events, with the bounds of the stream from the same snapshot.
    result<event_page> read(read_request request, deadline_t deadline);
    result<std::optional<stream_info>> info(std::string stream, deadline_t deadline);
    /// Finds where a reader begins, such as the newest snapshot. `key` is empty or selects one key.
    result<position>
    locate(std::string stream, start_point start, std::string key, deadline_t deadline);
    /// Moments are milliseconds since 1970; see stream::first_since().
    result<found_moments>
    find_moments(std::string stream, std::vector<std::int64_t> moments, deadline_t deadline);
    result<std::vector<stream_info>>
    streams(std::string prefix, std::string after, std::size_t limit, deadline_t deadline);
    /// Creates an empty stream, unless it exists.
    result<created> create(std::string stream, deadline_t deadline);
    result<trim_outcome> trim(trim_request request, deadline_t deadline);
    result<stream_info> delete_stream(delete_request request, deadline_t deadline);
    result<save_outcome>
    save_offset(std::string stream, std::string consumer, offset_t offset, deadline_t deadline);
    result<offset_t> get_offset(std::string stream, std::string consumer, deadline_t deadline);
    /// Lists the stream's consumers, in byte order of their names.
    result<std::vector<consumer_offset>> consumers(std::string stream, deadline_t deadline);
    /// Deletes a consumer's saved offset.
    result<void> forget_consumer(std::string stream, std::string consumer, deadline_t deadline);
    result<std::vector<retention_rule>>
    rules(bool of_prefixes, std::string from, std::size_t limit, deadline_t deadline);
    result<void> set_rule(retention_rule rule, deadline_t deadline);
    result<void> remove_rule(retention_scope scope, deadline_t deadline);
    /// Returns nothing while the schemas still have `known_version`.
    result<std::optional<schema_rules>>
    schemas(std::optional<std::int64_t> known_version, deadline_t deadline);
    result<void> set_schema(schema_rule rule, deadline_t deadline);
    result<void> remove_schema(retention_scope scope, deadline_t deadline);
    result<void> transaction(std::function<result<void>(tx_handle&)> work, deadline_t deadline);
    result<void> close();

private:
    backend& backend_;
};

} // namespace streamld::store
