#include "store/engine.hpp"

#include "store/backend/backend.hpp"
#include "store/common/validation.hpp"

namespace streamld::store {

using boost::asio::awaitable;

awaitable<append_outcome> engine::append(append_request request, deadline_t deadline) {
    return backend_.append(std::move(request), deadline);
}

awaitable<event_page> engine::read(read_request request, deadline_t deadline) {
    return backend_.read(std::move(request), deadline);
}

awaitable<std::optional<stream_info>> engine::info(std::string stream, deadline_t deadline) {
    require_stream_name(stream);
    return backend_.info(std::move(stream), deadline);
}

awaitable<position>
engine::locate(std::string stream, start_point start, std::string key, deadline_t deadline) {
    require_stream_name(stream);
    if (!key.empty()) require_key(key);
    return backend_.locate(std::move(stream), std::move(start), std::move(key), deadline);
}

awaitable<found_moments>
engine::find_moments(std::string stream, std::vector<std::int64_t> moments, deadline_t deadline) {
    require_stream_name(stream);
    const std::vector names(1, stream);
    found_moments found = (co_await backend_.find_moments(names, std::move(moments), deadline))[0];
    if (found.bounds.exists) co_return found;
    const auto heads = co_await backend_.deleted_heads(names, deadline);
    found.bounds.head = found.bounds.horizon = heads[0];
    co_return found;
}

awaitable<std::vector<stream_info>>
engine::streams(std::string prefix, std::string after, std::size_t limit, deadline_t deadline) {
    return backend_.streams(std::move(prefix), std::move(after), limit, deadline);
}

awaitable<created_stream> engine::create(std::string stream, deadline_t deadline) {
    require_stream_name(stream);
    return backend_.create(std::move(stream), deadline);
}

awaitable<trim_outcome> engine::trim(trim_request request, deadline_t deadline) {
    return backend_.trim(std::move(request), deadline);
}

awaitable<stream_info> engine::delete_stream(delete_request request, deadline_t deadline) {
    return backend_.delete_stream(std::move(request), deadline);
}

awaitable<save_outcome> engine::save_offset(
    std::string stream, std::string consumer, offset_t offset, deadline_t deadline
) {
    require_stream_name(stream);
    require_consumer_name(consumer);
    require_offset(offset);
    return backend_.save_offset(std::move(stream), std::move(consumer), offset, deadline);
}

awaitable<offset_t>
engine::get_offset(std::string stream, std::string consumer, deadline_t deadline) {
    require_stream_name(stream);
    require_consumer_name(consumer);
    return backend_.get_offset(std::move(stream), std::move(consumer), deadline);
}

awaitable<std::vector<consumer_offset>> engine::consumers(std::string stream, deadline_t deadline) {
    require_stream_name(stream);
    return backend_.consumers(std::move(stream), deadline);
}

awaitable<void>
engine::forget_consumer(std::string stream, std::string consumer, deadline_t deadline) {
    require_stream_name(stream);
    require_consumer_name(consumer);
    return backend_.forget_consumer(std::move(stream), std::move(consumer), deadline);
}

awaitable<std::vector<retention_rule>>
engine::rules(bool of_prefixes, std::string from, std::size_t limit, deadline_t deadline) {
    return backend_.rules(of_prefixes, std::move(from), limit, deadline);
}

awaitable<void> engine::set_rule(retention_rule rule, deadline_t deadline) {
    return backend_.set_rule(std::move(rule), deadline);
}

awaitable<void> engine::remove_rule(retention_scope scope, deadline_t deadline) {
    return backend_.remove_rule(std::move(scope), deadline);
}

awaitable<std::optional<schema_rules>>
engine::schemas(std::optional<std::int64_t> known_version, deadline_t deadline) {
    return backend_.schemas({known_version}, deadline);
}

awaitable<void> engine::set_schema(schema_rule rule, deadline_t deadline) {
    return backend_.set_schema(std::move(rule), deadline);
}

awaitable<void> engine::remove_schema(retention_scope scope, deadline_t deadline) {
    return backend_.remove_schema(std::move(scope), deadline);
}

awaitable<void>
engine::transaction(std::function<awaitable<void>(tx_handle&)> work, deadline_t deadline) {
    return backend_.transaction(std::move(work), deadline);
}

awaitable<void> engine::close() {
    return backend_.close();
}

} // namespace streamld::store
